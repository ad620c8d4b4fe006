package server

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// receiveChanges handles a connection on which another replica of a database sends its changes.
func (s *Server) receiveChanges(ctx context.Context, conn *transport.Conn) {
	open, err := replication.ReadOpen(conn)
	if err != nil {
		return // the peer is not waiting for a response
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

// sendContent sends the content of an attachment to another replica of its database.
func (s *Server) sendContent(ctx context.Context, conn *transport.Conn) {
	wanted, err := replication.ReadWanted(conn)
	if err != nil {
		return // the peer is not waiting for a response
	}
	from, err := s.contentsOf(ctx, wanted.Database, wanted.GroupID)
	if err != nil {
		// Close the connection without a refusal, which the peer would take to mean that the
		// attachment is gone.
		s.log.Debug("cannot send attachment to another node yet", "db", wanted.Database, "err", err)
		return
	}
	if err := from.links.SendContent(conn, from.db, wanted); err != nil && ctx.Err() == nil {
		s.log.Debug("failed to send attachment to another node", "db", wanted.Database, "err", err)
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

// awaitOpenReplica returns the open replica of the database with the given name and ID. It waits
// while the database is being opened.
func (s *Server) copyOf(ctx context.Context, name, id string) (*localReplica, error) {
	u, err := s.settled(ctx, name)
	if err != nil {
		return nil, err
	}
	if u.err != nil {
		return nil, u.err
	}
	if u.Record.ID != id {
		return nil, &state.DatabaseMissingError{Name: name} // a different database with the same name
	}
	return u, nil
}

// updateLinks makes the open database replicate with the nodes and external destinations that
// record lists, and updates its write quorum.
func (u *localReplica) link(s *Server, record *state.Database) {
	u.Links.SetQuorum(quorumOf(s.config, record, s.NodeTag()))
	u.Links.SetLinks(ongoing.ExternalLinks(record))
	var leaving []string
	for _, l := range record.Topology.Leaving {
		leaving = append(leaving, l.Tag)
	}
	u.Links.Follow(s.othersOf(record, record.Topology.Nodes()), s.othersOf(record, leaving)...)
}

// mentoring returns which node should fill the replica on the node with the given tag, according to
// this node's view of the cluster. It returns the zero value for a member.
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

// Replication returns the state of the links between this node's replica of a database and the
// other replicas. It returns the same errors as Database.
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
