package server

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// receiveChanges handles a connection on which another replica of a database sends its changes.
func (s *Server) receiveChanges(ctx context.Context, conn *transport.Conn) {
	req, err := replication.ReadOpenRequest(conn)
	if err != nil {
		return // the peer is not waiting for a response
	}
	r, err := s.awaitOpenReplica(ctx, req.Database, req.GroupID)
	if err != nil {
		replication.Refuse(conn, err)
		return
	}
	ctx = cpulabel.Set(ctx, cpulabel.Replication, req.Database, "from node "+req.Tag)
	if err := r.Links.Receive(ctx, conn, req); ctx.Err() == nil {
		s.log.Debug("replication from a node ended", "db", req.Database, "node", req.Tag, "err", err)
		replication.Refuse(conn, err)
	}
}

// sendAttachmentContent handles a connection on which another replica of a database requests the
// content of an attachment.
func (s *Server) sendAttachmentContent(ctx context.Context, conn *transport.Conn) {
	req, err := replication.ReadContentRequest(conn)
	if err != nil {
		return // the peer is not waiting for a response
	}
	source, err := s.attachmentSource(ctx, req.Database, req.GroupID)
	if err != nil {
		// Close the connection without a refusal, which the peer would take to mean that the
		// attachment no longer exists.
		s.log.Debug("cannot send attachment to another node yet", "db", req.Database, "err", err)
		return
	}
	if err := source.links.SendContent(conn, source.db, req); err != nil && ctx.Err() == nil {
		s.log.Debug("failed to send attachment to another node", "db", req.Database, "err", err)
	}
}

// stageAttachment handles a connection on which another replica announces an upcoming attachment.
// This node then stages the attachment, that is, fetches its content in advance.
func (s *Server) stageAttachment(ctx context.Context, conn *transport.Conn) {
	req, err := replication.ReadContentRequest(conn)
	if err != nil {
		return
	}
	r, err := s.awaitOpenReplica(ctx, req.Database, req.GroupID)
	if err == nil {
		err = r.Links.ReceiveStaging(ctx, conn, req)
	}
	if err != nil && ctx.Err() == nil {
		s.log.Debug("failed to stage an attachment", "db", req.Database, "node", conn.Peer.Tag, "err", err)
	}
}

// awaitOpenReplica returns the open replica of the database with the given name and ID. It waits
// while the database is being opened.
func (s *Server) awaitOpenReplica(ctx context.Context, name, id string) (*localReplica, error) {
	r, err := s.awaitSettled(ctx, name)
	if err != nil {
		return nil, err
	}
	if r.err != nil {
		return nil, r.err
	}
	if r.Record.ID != id {
		return nil, &state.DatabaseMissingError{Name: name} // a different database with the same name
	}
	return r, nil
}

// updateLinks makes the open database replicate with the nodes and external destinations that
// record lists, and updates its write quorum.
func (r *localReplica) updateLinks(s *Server, record *state.Database) {
	r.Links.SetQuorum(writeQuorum(s.config, record, s.NodeTag()))
	r.Links.SetLinks(ongoing.ExternalLinks(record))
	var leaving []string
	for _, l := range record.Topology.Leaving {
		leaving = append(leaving, l.Tag)
	}
	r.Links.SetMembers(s.peerReplicas(record, record.Topology.Nodes()), s.peerReplicas(record, leaving)...)
}

// mentoring returns which node should bring the replica on the node with the given tag up to date,
// according to this node's view of the cluster. It returns the zero value for a member.
func (r *localReplica) mentoring(s *Server, tag string) replication.Mentoring {
	record := r.LatestRecord()
	if slices.Contains(record.Topology.Members, tag) {
		return replication.Mentoring{}
	}
	st := s.cluster.State()
	self, _ := st.Node(s.NodeTag())
	return replication.Mentoring{
		Mentor: st.Mentor(record, tag), LastResort: self.Draining ||
			!slices.Contains(record.Topology.Members, self.Tag), IsNew: slices.Contains(record.Topology.Promotables, tag),
	}
}

// Replication returns the state of the links between this node's replica of a database and the
// other replicas. It returns the same errors as Database.
func (s *Server) Replication(ctx context.Context, name string) ([]replication.LinkState, error) {
	r, err := s.awaitSettled(ctx, name)
	if err != nil {
		return nil, err
	}
	if r.err != nil {
		return nil, r.err
	}
	if err := r.Links.SampleBacklog(); err != nil {
		return nil, err
	}
	return r.Links.States(), nil
}
