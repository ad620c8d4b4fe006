package ongoing

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/tasks/replication"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// SinksService is the name of the node-to-node service that lists the sinks connected to a node.
const SinksService = "hub sinks"

var errHubsUnsecured = &kindError{
	FaultKind: fault.Invalid,
	Text:      "filters and certificates of hubs need a secured server (--secure); this one lets every sink in: connect it by the URL and the name of the hub",
}

func (s *Service) findHub(ctx context.Context, database, name string) (*state.Database, state.OngoingTask, error) {
	d, err := s.taskConfig.Record(ctx, database)
	if err != nil {
		return nil, state.OngoingTask{}, err
	}
	def, ok := hubByName(d, name)
	if !ok {
		return nil, def, errMissingHub(d, name)
	}
	return d, def, nil
}

// HubAccesses returns the certificates that may connect to a hub.
func (s *Service) HubAccesses(ctx context.Context, database, hub string) ([]security.HubAccess, error) {
	d, def, err := s.findHub(ctx, database, hub)
	if err != nil || s.security == nil {
		return nil, err
	}
	return s.security.HubAccesses(hubID(d, def)), nil
}

// HubGrant names a certificate, and lists the paths that it may replicate.
type HubGrant struct {
	Name        string
	Certificate *x509.Certificate
	Paths       repldef.Paths
}

// PutHubAccess allows a certificate to connect to a hub, or changes its name and paths.
func (s *Service) PutHubAccess(ctx context.Context, requestID, database, hub string, grant HubGrant) error {
	d, def, err := s.findHub(ctx, database, hub)
	if err != nil {
		return err
	}
	hubDef, err := repldef.ParseHub(def.Definition)
	switch err = cmp.Or(err, grant.Paths.Check()); {
	case err != nil:
		return err
	case s.security == nil:
		return errHubsUnsecured
	case hubDef.WithFiltering && grant.Paths.Directions() == 0:
		return &kindError{
			FaultKind: fault.Invalid,
			Text: fmt.Sprintf(`hub %q has filtering enabled: give AllowedHubToSinkPaths or AllowedSinkToHubPaths, ["*"] for all documents`,
				def.Name),
		}
	}
	hubAccess := security.HubAccess{Hub: hubID(d, def), Name: grant.Name, HubToSink: grant.Paths.HubToSink, SinkToHub: grant.Paths.SinkToHub}
	return s.awaitAccessChange(ctx, s.security.PutHubAccess(ctx, requestID, hubAccess, grant.Certificate))
}

// DeleteHubAccess revokes the access of a certificate to a hub.
func (s *Service) DeleteHubAccess(ctx context.Context, requestID, database, hub, thumbprint string) error {
	d, def, err := s.findHub(ctx, database, hub)
	if err != nil {
		return err
	}
	if s.security == nil {
		return errHubsUnsecured
	}
	return s.awaitAccessChange(ctx, s.security.DeleteHubAccess(ctx, requestID, hubID(d, def), thumbprint))
}

// awaitAccessChange waits until this node has canceled the sessions that a change of hub access
// affects. err is the result of the change; if it is not nil, awaitAccessChange returns it at once.
func (s *Service) awaitAccessChange(ctx context.Context, err error) error {
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	return s.node.AwaitIndex(ctx, s.cluster.State().Index)
}

// NewSinkCertificate issues a certificate for a sink. It fails on a node without TLS.
func (s *Service) NewSinkCertificate(name string, lifetime time.Duration) (*cert.Pair, error) {
	if s.security == nil {
		return nil, errHubsUnsecured
	}
	return s.security.IssueSink(name, lifetime)
}

// ConnectedSink is a database that is connected to a hub.
type ConnectedSink struct {
	Node string // tag of the node in the hub's cluster to which the sink is connected
	// Access is the name of the certificate or user with which the sink has authenticated. Address
	// is the sink's network address, and Database is the name of its database.
	Access, Address, Database string
	URL                       string `json:",omitempty"` // as in InboundPeer
	Mode                      repldef.Mode
	Since                     time.Time
	// Lag is the number of changes that the sink lacks, and HeldTombstones is the number of
	// tombstones that are retained for it.
	Lag, HeldTombstones int64
}

// sinksRequest is the request of SinksService. Link is the linkName of the hub.
type sinksRequest struct{ Database, DatabaseID, Link string }

// ConnectedSinks returns the sinks that are connected to a hub on any member of the database group.
// A member that does not respond in time counts as having none.
func (s *Service) ConnectedSinks(ctx context.Context, d *state.Database, hub state.OngoingTask) []ConnectedSink {
	ctx, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
	defer cancel()
	req, lists := sinksRequest{d.Name, d.ID, linkName(hub)}, make([][]ConnectedSink, len(d.Topology.Members))
	var wg sync.WaitGroup
	for i, tag := range d.Topology.Members {
		wg.Go(func() { lists[i] = s.fetchSinks(ctx, tag, req) })
	}
	wg.Wait()
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b ConnectedSink) int {
		return cmp.Or(cmp.Compare(a.Access, b.Access), cmp.Compare(a.Database, b.Database), a.Since.Compare(b.Since))
	})
	return all
}

func (s *Service) fetchSinks(ctx context.Context, tag string, req sinksRequest) (list []ConnectedSink) {
	if tag == s.cluster.Tag() {
		return s.localSinks(req)
	}
	if noderpc.Call(ctx, s.cluster, noderpc.Endpoint{Tag: tag, Service: SinksService}, req, &list) != nil {
		return nil
	}
	return list
}

// ServeSinks handles a connection to SinksService.
func (s *Service) ServeSinks(conn *transport.Conn) {
	noderpc.Serve(conn, func(req sinksRequest) ([]ConnectedSink, bool) { return s.localSinks(req), true })
}

func (s *Service) localSinks(req sinksRequest) (list []ConnectedSink) {
	rep := s.replicas.Find(req.Database, req.DatabaseID)
	if rep == nil {
		return nil
	}
	for _, p := range rep.Links.Peers(req.Link) {
		if p.Connected {
			list = append(list, ConnectedSink{
				Node: s.cluster.Tag(), Access: p.Peer, Address: p.Address, URL: p.URL,
				Database: p.Database, Mode: peerMode(p), Since: p.Since,
				Lag: p.Lag.Items, HeldTombstones: p.HeldTombstones,
			})
		}
	}
	return list
}

// peerMode returns the directions in which a hub replicates with the connected sink p.
func peerMode(p replication.PeerStatus) (m repldef.Mode) {
	if p.Sends {
		m |= repldef.HubToSink
	}
	if p.Receives {
		m |= repldef.SinkToHub
	}
	return m
}
