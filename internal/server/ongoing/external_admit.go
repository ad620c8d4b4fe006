package ongoing

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/replication"
	"github.com/rookerydb/rookery/internal/tasks/replication/dial"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// InboundPeer is another cluster that has connected to replicate with a database.
type InboundPeer struct {
	Database        string
	DatabaseID      string       // the database ID that the peer expects; empty matches any
	Hub             string       // empty for an external replication, in which the peer only sends
	Mode            repldef.Mode // the directions in which a sink asks to replicate
	IgnorePreferred bool         // set if the peer cannot reach the hub's preferred node

	Address string
	URL     string // the URL that a sink reports for itself; unverified, and may be empty
	TLS     bool
	Chain   []*x509.Certificate // the certificates that the peer presented in the TLS handshake
	// Caller identifies the peer by its ordinary user credentials, as opposed to a certificate that
	// is registered for a hub. Each call checks the credentials again, so it fails once they are
	// revoked. It never blocks.
	Caller func() (access.Caller, error)
}

// Admission holds the response to an InboundPeer and the terms on which it may replicate.
type Admission struct {
	Response dial.Response // if Response.Why is not empty, this node does not serve the peer, and Why is the reason
	Caller   access.Caller // for the audit log; has no grant if the peer uses a sink's certificate

	service *Service
	replica *Replica
	peer    InboundPeer
	terms   sessionTerms
}

// sessionTerms holds everything that determines how an inbound peer is served. A session ends when
// its terms change.
type sessionTerms struct {
	record        *state.Database
	caller        access.Caller
	task          state.OngoingTask // the hub's task; zero for an external replication
	hub           repldef.Hub
	preferredNode string
	// rights holds the directions and documents that the peer's credentials allow at the hub.
	rights repldef.Rights
	// mode holds the directions that the hub grants for this session.
	mode repldef.Mode
}

func (t sessionTerms) equal(other sessionTerms) bool {
	return t.record.ID == other.record.ID && t.task.Etag == other.task.Etag && t.preferredNode == other.preferredNode && t.mode == other.mode &&
		t.caller.Name == other.caller.Name &&
		slices.Equal(t.rights.HubToSink, other.rights.HubToSink) && slices.Equal(t.rights.SinkToHub, other.rights.SinkToHub)
}

// Admit decides whether a peer may replicate with a database, and returns an error if it may not. A
// peer without permission learns nothing, not even whether the database exists.
//
// If the peer may replicate but should connect to another node, the error is nil and the
// admission's Response.Why is set. The caller must then not call Serve.
func (s *Service) Admit(ctx context.Context, peer InboundPeer) (*Admission, error) {
	st := s.cluster.State()
	terms, err := s.authorizePeer(st, peer)
	if err != nil {
		return nil, err
	}
	admission := &Admission{Response: s.buildResponse(st, terms, peer.IgnorePreferred), Caller: terms.caller, service: s, peer: peer, terms: terms}
	if admission.Response.Why != "" {
		return admission, nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	// Below OngoingVersion, the cluster has never replicated with another cluster, so its version
	// must be raised. OngoingVersion is required, and DurabilityVersion is preferred;
	// state.StartsReplication explains why.
	if st.ClusterVersion() < state.OngoingVersion {
		if err := s.cluster.PreferVersion(ctx, state.DurabilityVersion); err != nil {
			return nil, err
		}
	}
	if err := s.cluster.RequireVersion(ctx, "replication from another cluster", state.OngoingVersion); err != nil {
		return nil, err
	}
	if admission.replica, err = s.replicas.Await(ctx, terms.record.Name); err != nil {
		return nil, err
	}
	if admission.replica.Record.ID != terms.record.ID { // The name belongs to another database now.
		return nil, &state.DatabaseMissingError{Name: terms.record.Name}
	}
	return admission, admission.replica.external.checkCapacity()
}

// authorizePeer authenticates and authorizes a peer, and returns the terms on which it may
// replicate in the state st.
//
// At a hub, a certificate that is registered for the hub gets the rights of its registration. A hub
// with filtering, which limits each sink to the documents listed in its registration, admits only
// such certificates. Any other hub also admits the users of the database: a user with write access
// may replicate in both directions, and a user with read access may only receive.
func (s *Service) authorizePeer(st *state.State, peer InboundPeer) (terms sessionTerms, err error) {
	terms.record, _ = st.Database(peer.Database)
	if terms.record != nil && peer.Hub != "" {
		terms.task, _ = hubByName(terms.record, peer.Hub)
	}
	registeredPaths, isHubCertificate, err := s.identifyPeer(&terms, peer)
	switch {
	case err != nil:
		return terms, err
	case terms.record == nil || peer.DatabaseID != "" && peer.DatabaseID != terms.record.ID:
		return terms, &state.DatabaseMissingError{Name: peer.Database}
	case terms.record.Disabled:
		return terms, &replica.DisabledError{Name: terms.record.Name}
	case terms.record.Encrypted && !peer.TLS:
		return terms, &kindError{
			FaultKind: fault.Forbidden,
			Text:      fmt.Sprintf("database %q is encrypted, and replicates only over TLS: use the https address", terms.record.Name),
		}
	case peer.Hub == "":
		return terms, nil
	case terms.task.Key == 0:
		return terms, errMissingHub(terms.record, peer.Hub)
	case terms.record.Task(terms.task.Task()).Paused:
		return terms, &kindError{FaultKind: fault.Unavailable, Text: fmt.Sprintf("hub %q is disabled", terms.task.Name)}
	}
	terms.preferredNode = terms.record.Task(terms.task.Task()).Mentor
	if terms.hub, err = repldef.ParseHub(terms.task.Definition); err != nil {
		return terms, err
	}
	switch {
	case isHubCertificate:
		terms.rights = terms.hub.CertificateRights(registeredPaths)
	case terms.hub.WithFiltering:
		return terms, errNoHubAccess(terms.task.Name, "it filters")
	case terms.caller.May(access.WriteDatabase, peer.Database):
		terms.rights.Mode = repldef.HubToSink | repldef.SinkToHub
	default:
		terms.rights.Mode = repldef.HubToSink
	}
	terms.mode, err = terms.hub.Grant(terms.rights, peer.Mode)
	return terms, err
}

// identifyPeer sets terms.caller and checks the caller's permission. If the peer presents a
// certificate that is registered for the hub, isHubCertificate is true, and paths holds the
// document IDs and ID prefixes that the registration allows; any other permissions of that
// certificate are ignored. Otherwise the peer needs read access to the database to connect to a
// hub, and write access for an external replication.
func (s *Service) identifyPeer(terms *sessionTerms, peer InboundPeer) (paths repldef.Paths, isHubCertificate bool, err error) {
	if terms.task.Key != 0 && s.security != nil {
		if found, ok, err := s.security.IdentifySink(hubID(terms.record, terms.task), peer.Chain); ok {
			terms.caller = access.Caller{Via: access.ViaCertificate, ID: found.Thumbprint, Name: found.Name}
			return repldef.Paths{HubToSink: found.HubToSink, SinkToHub: found.SinkToHub}, true, err
		}
	}
	terms.caller, err = peer.Caller()
	switch {
	case peer.Hub != "" && errcode.Of(err) == errcode.UnregisteredCertificate:
		return paths, false, errNoHubAccess(peer.Hub, "it does not exist, or this one is not registered or was revoked")
	case err != nil:
		return paths, false, err
	case peer.Hub == "":
		return paths, false, terms.caller.Check(access.WriteDatabase, peer.Database)
	}
	return paths, false, terms.caller.Check(access.ReadDatabase, peer.Database)
}

func errNoHubAccess(hub, reason string) error {
	return &kindError{
		FaultKind: fault.Forbidden,
		Text: fmt.Sprintf("hub %.128q refuses these credentials, as %s: ask its administrator to run 'rookery replication hub grant'",
			hub, reason),
	}
}

func hubID(d *state.Database, def state.OngoingTask) security.Hub {
	return security.Hub{DatabaseID: d.ID, Key: def.Key}
}

func hubByName(d *state.Database, name string) (state.OngoingTask, bool) {
	def, err := taskconfig.Ref{Kind: state.HubKind, Name: name}.FindOngoing(d)
	return def, err == nil
}

func errMissingHub(d *state.Database, name string) error {
	text := fmt.Sprintf("database %q has no hub %.128q", d.Name, name)
	if i := slices.IndexFunc(d.Ongoing, func(def state.OngoingTask) bool { return def.Kind == state.HubKind }); i >= 0 {
		text += fmt.Sprintf("; there is %q", d.Ongoing[i].Name)
	}
	// The kind is Invalid instead of NotFound, because some clients treat a 404 as success, even
	// when they revoke access.
	return &kindError{FaultKind: fault.Invalid, Text: text}
}

// buildResponse returns the URLs of the nodes that can serve a peer, with the hub's preferred node
// (its Mentor) first. If this node will not serve the peer, Response.Why has the reason. If the
// only reason is that the hub prefers another node, Response.Otherwise is set, and the peer may
// come back with ignorePreferred.
//
// Unless the hub is pinned, any member of the database group can serve a peer that sets
// ignorePreferred, because a peer behind a tunnel can reach only one node.
func (s *Service) buildResponse(st *state.State, terms sessionTerms, ignorePreferred bool) dial.Response {
	self := s.cluster.Tag()
	response, tags, hubTask := dial.Response{DatabaseID: terms.record.ID, NodeTag: self, Mode: terms.mode}, slices.Clone(terms.record.Topology.Members), terms.record.Task(terms.task.Task())
	if i := slices.Index(tags, hubTask.Mentor); i >= 0 {
		tags[0], tags[i] = tags[i], tags[0]
	}
	if hubTask.Pinned {
		tags = slices.DeleteFunc(tags, func(tag string) bool { return tag != hubTask.Mentor })
	}
	for _, tag := range tags[:min(len(tags), dial.LearnedAddressesMax)] {
		if n, ok := st.Node(tag); ok && n.URL != "" {
			response.URLs = append(response.URLs, n.URL)
		}
	}
	switch preferred, _ := st.Node(hubTask.Mentor); {
	case hubTask.Pinned && hubTask.Mentor != self:
		response.Why = fmt.Sprintf("the hub is pinned to node %s, and this is node %s", hubTask.Mentor, self)
	case !slices.Contains(tags, self):
		response.Why = fmt.Sprintf("node %s has no up-to-date replica of the database: connect to node %s", self,
			strings.Join(tags, " or "))
	case !ignorePreferred && hubTask.Mentor != self && tags[0] == hubTask.Mentor && preferred.URL != "":
		response.Why, response.Otherwise = "the hub prefers node "+hubTask.Mentor, true
	}
	return response
}

// Serve replicates on conn until replication fails or the terms change. It closes conn.
func (a *Admission) Serve(ctx context.Context, conn net.Conn) {
	defer func() { _ = conn.Close() }() // in case the session does not start
	s, rep := a.service, a.replica
	session, err := a.newSession()
	if err == nil {
		err = rep.external.run(ctx, s, a.recheck, func(ctx context.Context) error { return rep.Links.Exchange(ctx, conn, session) })
	}
	if _, refused := errors.AsType[*replication.RefusedError](err); refused {
		s.log.Warn("replication with another cluster refused", "db", rep.Record.Name, "from", a.peer.Address,
			"err", withhold.For(rep.Record).ErrorText(err))
	} else {
		s.log.Debug("replication with another cluster ended", "db", rep.Record.Name, "from", a.peer.Address,
			"err", withhold.For(rep.Record).ErrorText(err))
	}
}

func (a *Admission) newSession() (replication.Session, error) {
	terms := a.terms
	session := replication.Session{Peer: terms.caller.Name, Address: a.peer.Address, URL: a.peer.URL}
	if terms.task.Key == 0 {
		session.Receive = &replication.Flow{}
		return session, nil
	}
	send, sendErr := allowedFlow(terms.mode, repldef.HubToSink, terms.rights.HubToSink)
	receive, receiveErr := allowedFlow(terms.mode, repldef.SinkToHub, terms.rights.SinkToHub)
	if receive != nil {
		receive.PreventDeletions = terms.hub.PreventsDeletions()
	}
	session.Link, session.Send, session.Receive, session.Delay = linkName(terms.task), send, receive, terms.hub.Delay.Duration()
	return session, cmp.Or(sendErr, receiveErr)
}

// recheck returns an error unless the peer would be admitted in the state st, and on the same
// terms.
func (a *Admission) recheck(st *state.State) error {
	terms, err := a.service.authorizePeer(st, a.peer)
	if err == nil && (!terms.equal(a.terms) || a.service.buildResponse(st, terms, true).Why != "") {
		return errTermsChanged
	}
	return err
}
