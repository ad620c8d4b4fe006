package server

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// receiveChanges takes in what another copy of a database sends.
func (s *Server) receiveChanges(ctx context.Context, conn *transport.Conn) {
	open, err := replication.ReadOpen(conn)
	if err != nil {
		return // nobody waits for an answer
	}
	u, err := s.copyOf(ctx, open.Database, open.GroupID)
	if err != nil {
		replication.Refuse(conn, err)
		return
	}
	if err := u.Links.Receive(ctx, conn, open); ctx.Err() == nil {
		s.log.Debug("replication from a node ended", "db", open.Database, "node", open.Tag, "err", err)
		replication.Refuse(conn, err)
	}
}

// sendContent sends the content of an attachment to another copy of its database.
func (s *Server) sendContent(ctx context.Context, conn *transport.Conn) {
	wanted, err := replication.ReadWanted(conn)
	if err != nil {
		return // nobody waits for an answer
	}
	from, err := s.contentsOf(ctx, wanted.Database, wanted.GroupID)
	if err != nil {
		s.log.Debug("an attachment is not sent to another node yet", "db", wanted.Database, "err", err) // a refusal would tell that it is gone
		return
	}
	if err := from.links.SendContent(conn, from.db, wanted); err != nil && ctx.Err() == nil {
		s.log.Debug("an attachment did not reach another node", "db", wanted.Database, "err", err)
	}
}

// receiveStaging fetches the content of an attachment that another replica is about to attach.
func (s *Server) receiveStaging(ctx context.Context, conn *transport.Conn) {
	wanted, err := replication.ReadWanted(conn)
	if err != nil {
		return
	}
	u, err := s.copyOf(ctx, wanted.Database, wanted.GroupID)
	if err == nil {
		err = u.Links.ReceiveStaging(ctx, conn, wanted)
	}
	if err != nil && ctx.Err() == nil {
		s.log.Debug("failed to stage an attachment", "db", wanted.Database, "node", conn.Peer.Tag, "err", err)
	}
}

// copyOf returns the localReplica that has this node's copy of a database open.
func (s *Server) copyOf(ctx context.Context, name, id string) (*localReplica, error) {
	u, err := s.settled(ctx, name)
	if err != nil {
		return nil, err
	}
	if u.err != nil {
		return nil, u.err
	}
	if u.Record.ID != id {
		return nil, &state.DatabaseMissingError{Name: name} // one of the same name
	}
	return u, nil
}

// link replicates the open database with the nodes that a record names.
func (u *localReplica) link(s *Server, record *state.Database) {
	u.Links.SetQuorum(quorumOf(s.config, record, s.NodeTag()))
	u.Links.SetLinks(ongoing.ExternalLinks(record))
	var leaving []string
	for _, l := range record.Topology.Leaving {
		leaving = append(leaving, l.Tag)
	}
	u.Links.Follow(s.othersOf(record, record.Topology.Nodes()), s.othersOf(record, leaving)...)
}

// mentoring says how the copy on the node called tag is to be fed, as far as this node knows.
func (u *localReplica) mentoring(s *Server, tag string) replication.Mentoring {
	record := u.Latest()
	if slices.Contains(record.Topology.Members, tag) {
		return replication.Mentoring{}
	}
	now := s.cluster.State()
	own, _ := now.Node(s.NodeTag())
	return replication.Mentoring{
		Mentor: now.Mentor(record, tag), LastResort: own.Draining ||
			!slices.Contains(record.Topology.Members, own.Tag), IsNew: slices.Contains(record.Topology.Promotables, tag),
	}
}

// Replication returns how this node's copy of a database is linked with the others. Errors are those of Database.
func (s *Server) Replication(ctx context.Context, name string) ([]replication.LinkState, error) {
	u, err := s.settled(ctx, name)
	if err != nil {
		return nil, err
	}
	if u.err != nil {
		return nil, u.err
	}
	if err := u.Links.Measure(); err != nil {
		return nil, err
	}
	return u.Links.States(), nil
}
