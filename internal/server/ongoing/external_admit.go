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
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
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
	Mode            repldef.Mode // the mode that a sink requests
	IgnorePreferred bool         // set if the peer cannot reach the hub's preferred node

	Address string
	TLS     bool
	Chain   []*x509.Certificate // the certificates that the peer presented in the TLS handshake
	// Caller identifies the peer by its regular credentials, according to their status at the time
	// of the call. It never blocks.
	Caller func() (access.Caller, error)
}

// Admission holds the response to an InboundPeer and the terms on which it may replicate.
type Admission struct {
	Response dial.Response // if Why is set, this node does not serve the peer
	Caller   access.Caller // for the audit log; has no grant if the peer uses a sink's certificate

	service *Service
	replica *Replica
	peer    InboundPeer
	terms   sessionTerms
}

// sessionTerms holds everything that determines how an inbound peer is served. A session ends when
// its terms change.
type sessionTerms struct {
	record *state.Database
	caller access.Caller
	task   state.OngoingTask // the hub's task; zero for an external replication
	hub    repldef.Hub
	mentor string
	rights repldef.Rights
	mode   repldef.Mode
}

func (t sessionTerms) equal(other sessionTerms) bool {
	return t.record.ID == other.record.ID && t.task.Etag == other.task.Etag && t.mentor == other.mentor && t.mode == other.mode &&
		t.caller.Name == other.caller.Name &&
		slices.Equal(t.rights.HubToSink, other.rights.HubToSink) && slices.Equal(t.rights.SinkToHub, other.rights.SinkToHub)
}

// Admit decides whether a peer may replicate with a database. A peer without permission learns
// nothing, not even whether the database exists.
func (s *Service) Admit(ctx context.Context, peer InboundPeer) (*Admission, error) {
	st := s.cluster.State()
	t, err := s.termsFor(st, peer)
	if err != nil {
		return nil, err
	}
	admission := &Admission{Response: s.responseFor(st, t, peer.IgnorePreferred), Caller: t.caller, service: s, peer: peer, terms: t}
	if admission.Response.Why != "" {
		return admission, nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	// This is the cluster's first replication with another cluster, so its version must be raised;
	// see state.StartsReplication.
	if st.ClusterVersion() < state.OngoingVersion {
		if err := s.cluster.PreferVersion(ctx, state.DurabilityVersion); err != nil {
			return nil, err
		}
	}
	if err := s.cluster.RequireVersion(ctx, "replication from another cluster", state.OngoingVersion); err != nil {
		return nil, err
	}
	if admission.replica, err = s.replicas.Await(ctx, t.record.Name); err != nil {
		return nil, err
	}
	if admission.replica.Record.ID != t.record.ID { // The name belongs to another database now.
		return nil, &state.DatabaseMissingError{Name: t.record.Name}
	}
	return admission, admission.replica.external.checkCapacity()
}

// authorizePeer authenticates and authorizes a peer, and returns the terms on which it may
// replicate in the state st.
func (s *Service) termsFor(st *state.State, peer InboundPeer) (t sessionTerms, err error) {
	t.record, _ = st.Database(peer.Database)
	if t.record != nil && peer.Hub != "" {
		t.task, _ = hubByName(t.record, peer.Hub)
	}
	registered, isRegistered, err := s.identifyPeer(&t, peer)
	switch {
	case err != nil:
		return t, err
	case t.record == nil || peer.DatabaseID != "" && peer.DatabaseID != t.record.ID:
		return t, &state.DatabaseMissingError{Name: peer.Database}
	case t.record.Disabled:
		return t, &replica.DisabledError{Name: t.record.Name}
	case t.record.Encrypted && !peer.TLS:
		return t, &kindError{
			FaultKind: fault.Forbidden,
			Text:      fmt.Sprintf("database %q is encrypted, and replicates only over TLS: use the https address", t.record.Name),
		}
	case peer.Hub == "":
		return t, nil
	case t.task.Key == 0:
		return t, errMissingHub(t.record, peer.Hub)
	case t.record.Task(t.task.Task()).Paused:
		return t, &kindError{FaultKind: fault.Unavailable, Text: fmt.Sprintf("hub %q is disabled", t.task.Name)}
	}
	t.mentor = t.record.Task(t.task.Task()).Mentor
	if t.hub, err = repldef.ParseHub(t.task.Definition); err != nil {
		return t, err
	}
	switch {
	case isRegistered:
		t.rights = t.hub.RightsOf(registered)
	case t.hub.WithFiltering:
		return t, errNoHubAccess(t.task.Name, "it filters")
	case t.caller.May(access.WriteDatabase, peer.Database):
		t.rights.Mode = repldef.HubToSink | repldef.SinkToHub
	default:
		t.rights.Mode = repldef.HubToSink
	}
	t.mode, err = t.hub.Grant(t.rights, peer.Mode)
	return t, err
}

// identifyPeer sets terms.caller and checks its permission. A certificate that is registered for
// the hub gets the rights of that registration, whatever other permissions it has.
func (s *Service) identifyPeer(t *sessionTerms, peer InboundPeer) (paths repldef.Paths, isRegistered bool, err error) {
	if t.task.Key != 0 && s.security != nil {
		if found, ok, err := s.security.IdentifySink(hubID(t.record, t.task), peer.Chain); ok {
			t.caller = access.Caller{Via: access.ViaCertificate, ID: found.Thumbprint, Name: found.Name}
			return repldef.Paths{HubToSink: found.HubToSink, SinkToHub: found.SinkToHub}, true, err
		}
	}
	t.caller, err = peer.Caller()
	switch {
	case peer.Hub != "" && errcode.Of(err) == errcode.Unregistered:
		return paths, false, errNoHubAccess(peer.Hub, "it does not exist, or this one is not registered or was revoked")
	case err != nil:
		return paths, false, err
	case peer.Hub == "":
		return paths, false, t.caller.Check(access.WriteDatabase, peer.Database)
	}
	return paths, false, t.caller.Check(access.ReadDatabase, peer.Database)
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
	// some clients treat a 404 as success, even for a revocation
	return &kindError{FaultKind: fault.Invalid, Text: text}
}

// buildResponse returns the URLs of the nodes that can serve a peer, and the reason if this node
// will not. Unless the hub is pinned, any member of the database group can serve the peer, because
// a peer behind a tunnel can reach only one node.
func (s *Service) responseFor(st *state.State, t sessionTerms, ignorePreferred bool) dial.Response {
	self := s.cluster.Tag()
	response, tags, hub := dial.Response{DatabaseID: t.record.ID, NodeTag: self, Mode: t.mode}, slices.Clone(t.record.Topology.Members), t.record.Task(t.task.Task())
	if i := slices.Index(tags, hub.Mentor); i >= 0 {
		tags[0], tags[i] = tags[i], tags[0]
	}
	if hub.Pinned {
		tags = slices.DeleteFunc(tags, func(tag string) bool { return tag != hub.Mentor })
	}
	for _, tag := range tags[:min(len(tags), dial.LearnedMax)] {
		if n, ok := st.Node(tag); ok && n.URL != "" {
			response.URLs = append(response.URLs, n.URL)
		}
	}
	switch preferred, _ := st.Node(hub.Mentor); {
	case hub.Pinned && hub.Mentor != self:
		response.Why = fmt.Sprintf("the hub is pinned to node %s, and this is node %s", hub.Mentor, self)
	case !slices.Contains(tags, self):
		response.Why = fmt.Sprintf("node %s has no up-to-date replica of the database: connect to node %s", self,
			strings.Join(tags, " or "))
	case !ignorePreferred && hub.Mentor != self && tags[0] == hub.Mentor && preferred.URL != "":
		response.Why, response.Otherwise = "the hub prefers node "+hub.Mentor, true
	}
	return response
}

// Serve replicates on conn until replication fails or the terms change. It closes conn.
func (a *Admission) Serve(ctx context.Context, conn net.Conn) {
	defer func() { _ = conn.Close() }() // in case the session does not start
	s, rep := a.service, a.replica
	session, err := a.session()
	if err == nil {
		err = rep.external.run(ctx, s, a.check, func(ctx context.Context) error { return rep.Links.Exchange(ctx, conn, session) })
	}
	if _, refused := errors.AsType[*replication.RefusedError](err); refused {
		s.log.Warn("replication with another cluster refused", "db", rep.Record.Name, "from", a.peer.Address, "err", err)
	} else {
		s.log.Debug("replication with another cluster ended", "db", rep.Record.Name, "from", a.peer.Address, "err", err)
	}
}

func (a *Admission) session() (replication.Session, error) {
	t := a.terms
	session := replication.Session{Peer: t.caller.Name, Address: a.peer.Address}
	if t.task.Key == 0 {
		session.Receive = &replication.Flow{}
		return session, nil
	}
	send, err1 := flowOf(t.mode, repldef.HubToSink, t.rights.HubToSink)
	receive, err2 := flowOf(t.mode, repldef.SinkToHub, t.rights.SinkToHub)
	if receive != nil {
		receive.PreventDeletions = t.hub.PreventsDeletions()
	}
	session.Link, session.Send, session.Receive, session.Delay = linkName(t.task), send, receive, t.hub.Delay.Duration()
	return session, cmp.Or(err1, err2)
}

// recheck returns an error unless the peer would be admitted in the state st, and on the same
// terms.
func (a *Admission) check(st *state.State) error {
	t, err := a.service.termsFor(st, a.peer)
	if err == nil && (!t.equal(a.terms) || a.service.responseFor(st, t, true).Why != "") {
		return errTermsChanged
	}
	return err
}
