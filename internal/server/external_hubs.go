package server

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/tasks/replication"
	"github.com/rookerydb/rookery/internal/tasks/replication/definition"
)

const (
	// sinksService asks a node which sinks are connected to it.
	sinksService = "hub sinks"
	sinksKind    = 1
)

var errHubsUnsecured = &toldError{
	Of: fault.Invalid, Text: "filters and certificates of hubs need a secured server (--secure); this one lets every sink in: connect it by the URL and the name of the hub",
}

func (s *Server) findHub(ctx context.Context, database, name string) (*state.Database, state.OngoingTask, error) {
	d, err := s.Record(ctx, database)
	if err != nil {
		return nil, state.OngoingTask{}, err
	}
	def, ok := hubNamed(d, name)
	if !ok {
		return nil, def, missingHub(d, name)
	}
	return d, def, nil
}

// HubAccesses returns the certificates that a hub lets in.
func (s *Server) HubAccesses(ctx context.Context, database, hub string) ([]security.HubAccess, error) {
	d, def, err := s.findHub(ctx, database, hub)
	if err != nil || s.security == nil {
		return nil, err
	}
	return s.security.HubAccesses(hubOf(d, def)), nil
}

// PutHubAccess lets a certificate into a hub, or changes its name and paths.
func (s *Server) PutHubAccess(ctx context.Context, requestID, database, hub, name string, c *x509.Certificate, paths definition.Paths) error {
	d, def, err := s.findHub(ctx, database, hub)
	if err != nil {
		return err
	}
	parsed, err := definition.ParseHub(def.Definition)
	switch err = cmp.Or(err, paths.Check()); {
	case err != nil:
		return err
	case s.security == nil:
		return errHubsUnsecured
	case parsed.WithFiltering && paths.Directions() == 0:
		return &toldError{Of: fault.Invalid, Text: fmt.Sprintf(`hub %q filters: give AllowedHubToSinkPaths or AllowedSinkToHubPaths, ["*"] for all documents`, def.Name)}
	}
	a := security.HubAccess{Hub: hubOf(d, def), Name: name, HubToSink: paths.HubToSink, SinkToHub: paths.SinkToHub}
	return s.afterAccessChange(ctx, s.security.PutHubAccess(ctx, requestID, a, c))
}

// DeleteHubAccess locks a certificate out of a hub.
func (s *Server) DeleteHubAccess(ctx context.Context, requestID, database, hub, thumbprint string) error {
	d, def, err := s.findHub(ctx, database, hub)
	if err != nil {
		return err
	}
	if s.security == nil {
		return errHubsUnsecured
	}
	return s.afterAccessChange(ctx, s.security.DeleteHubAccess(ctx, requestID, hubOf(d, def), thumbprint))
}

// afterAccessChange returns when the sessions on this node that a change affects have been told to end.
func (s *Server) afterAccessChange(ctx context.Context, err error) error {
	if err != nil {
		return err
	}
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	return s.AwaitIndex(ctx, s.cluster.State().Index)
}

// NewSinkCertificate is security.Service.IssueSink.
func (s *Server) NewSinkCertificate(name string, lifetime time.Duration) (*cert.Pair, error) {
	if s.security == nil {
		return nil, errHubsUnsecured
	}
	return s.security.IssueSink(name, lifetime)
}

// ConnectedSink is a database that is connected to a hub.
type ConnectedSink struct {
	Node                      string // of the hub's cluster
	Access, Address, Database string
	Mode                      definition.Mode
	Since                     time.Time
	Lag, HeldTombstones       int64
}

type sinksQuestion struct{ Database, DatabaseID, Link string }

// ConnectedSinks asks all members of a database's group. One that does not respond in time counts as having none.
func (s *Server) ConnectedSinks(ctx context.Context, d *state.Database, hub state.OngoingTask) []ConnectedSink {
	ctx, cancel := context.WithTimeout(ctx, ownerWait)
	defer cancel()
	q, lists := sinksQuestion{d.Name, d.ID, linkName(hub)}, make([][]ConnectedSink, len(d.Topology.Members))
	var asking sync.WaitGroup
	for i, tag := range d.Topology.Members {
		asking.Go(func() { lists[i] = s.askOfSinks(ctx, tag, q) })
	}
	asking.Wait()
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b ConnectedSink) int {
		return cmp.Or(cmp.Compare(a.Access, b.Access), cmp.Compare(a.Database, b.Database), a.Since.Compare(b.Since))
	})
	return all
}

func (s *Server) askOfSinks(ctx context.Context, tag string, q sinksQuestion) (list []ConnectedSink) {
	if tag == s.NodeTag() {
		return s.ownSinks(q)
	}
	conn, err := s.cluster.Dial(ctx, tag, sinksService)
	if err != nil {
		return nil
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if conn.Send(sinksKind, state.MustMarshal(q)) != nil {
		return nil
	}
	if _, text, err := conn.Receive(); err != nil || json.Unmarshal(text, &list) != nil {
		return nil
	}
	return list
}

// answerOfSinks answers askOfSinks.
func (s *Server) answerOfSinks(_ context.Context, conn *transport.Conn) {
	var q sinksQuestion
	if _, text, err := conn.Receive(); err != nil || json.Unmarshal(text, &q) != nil {
		return
	}
	if conn.Send(sinksKind, state.MustMarshal(s.ownSinks(q))) == nil {
		_, _, _ = conn.Receive() // the other side closes when it has read all
	}
}

func (s *Server) ownSinks(q sinksQuestion) (list []ConnectedSink) {
	u := s.openUnit(&state.Database{Name: q.Database, ID: q.DatabaseID})
	if u == nil {
		return nil
	}
	for _, p := range u.links.Peers(q.Link) {
		if p.Connected {
			list = append(list, ConnectedSink{
				Node: s.NodeTag(), Access: p.Peer, Address: p.Address, Database: p.Database, Mode: modeOfSink(p), Since: p.Since,
				Lag: p.Behind.Items, HeldTombstones: p.HeldTombstones,
			})
		}
	}
	return list
}

func modeOfSink(p replication.PeerStatus) (m definition.Mode) {
	if p.Sends {
		m |= definition.HubToSink
	}
	if p.Receives {
		m |= definition.SinkToHub
	}
	return m
}
