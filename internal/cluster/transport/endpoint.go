package transport

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/ringbuffer"
)

// Options configures an Endpoint. Network, Logger, Now, Rand, Self, Addresses and Receive are
// required.
type Options struct {
	Network       Network
	Authenticator Authenticator // if nil, the identities that nodes present are trusted
	Logger        *slog.Logger
	Now           func() time.Time
	Rand          *rand.Rand // owned by the Endpoint after New
	// Self returns this node's current identity, which changes when the node joins a cluster.
	Self func() Identity
	// Settings holds the settings that should be equal on all nodes for the cluster to work well.
	// Each handshake includes them, so none may be a secret.
	Settings map[string]string
	// EqualAtJoin names the settings that must match before a node from another cluster may
	// connect. Members may differ in these settings, because otherwise a rolling restart could
	// never change them.
	EqualAtJoin []string
	// Addresses returns the last known addresses of a member of the cluster, best first.
	Addresses func(raftID uint64) []string
	// Admit returns a *RefusedError for a node that has this cluster's ID but must not connect, for
	// example because it was removed. It is called for both incoming and outgoing connections.
	Admit func(from Identity) error
	// OnHandshakeResponse is called when a member responds to a handshake of this node. self is the
	// Raft ID under which this node sent the handshake, and peer is the member's Raft ID. A nil
	// refusal means that the member admitted this node. It is called concurrently, and must not
	// block.
	OnHandshakeResponse func(self, peer uint64, refusal *RefusedError)
	// Receive is called with each message that another node has posted, and takes ownership of its
	// bytes. It is called concurrently.
	Receive func(from uint64, message []byte)
	// ReceiveGossip is like Receive, for the Gossip lane. If it is nil, gossip connections are
	// refused.
	ReceiveGossip func(from uint64, message []byte)
	// Services lists the services that other nodes can Dial, by name.
	Services map[string]Service
	// IdleTimeout is how long a connection may be silent before it is closed; 0 means 15 s.
	// HeartbeatIdleTimeout replaces it on the Heartbeat lane, where a dead connection must be
	// noticed sooner, because a few late heartbeats cause an election; 0 means IdleTimeout.
	IdleTimeout, HeartbeatIdleTimeout time.Duration
}

// Service is the server side of a long exchange.
type Service struct {
	// Open allows nodes of other clusters to use the service.
	Open bool
	// AllowFromCopies and AllowToCopies concern nodes that run on a copy of a member's data
	// directory, which Admit refuses with RefusedError.MayHandOver. AllowFromCopies accepts
	// connections from such a node, and AllowToCopies allows this node to dial the service on such
	// a node.
	AllowFromCopies, AllowToCopies bool
	// Run serves one connection, which is closed when Run returns. ctx is canceled when the
	// endpoint closes.
	Run func(ctx context.Context, c *Conn)
}

// Services that every endpoint has.
const (
	messagesService  = "messages" // receives posted messages
	gossipService    = "gossip"   // receives the posted messages of the Gossip lane
	handshakeService = "greet"    // closes right after the handshake
)

// Endpoint is this node's side of all connections to other nodes. Its methods are safe for
// concurrent use.
type Endpoint struct {
	options    Options
	ctx        context.Context //nolint:containedctx // Close cancels it to stop all goroutines
	stop       context.CancelFunc
	wg         sync.WaitGroup
	handshakes chan struct{} // semaphore with one element for each incoming handshake in progress
	refusals   *ringbuffer.Log[Refusal]

	mu               sync.Mutex // guards the fields below
	rand             *rand.Rand
	peers            map[uint64]*peer
	addresses        AddressBook              // learned from handshakes
	peerInfos        map[uint64]PeerInfo      // the last handshake of each member
	conns            []*Conn                  // oldest first
	handshakeWaiters map[uint64]chan struct{} // the channels that NextHandshake has returned
}

// New returns an endpoint that can post and dial. Call Serve to accept connections too.
func New(o Options) *Endpoint {
	if o.IdleTimeout == 0 {
		o.IdleTimeout = idleTimeoutDefault
	}
	if o.HeartbeatIdleTimeout == 0 {
		o.HeartbeatIdleTimeout = o.IdleTimeout
	}
	e := &Endpoint{
		options: o, rand: o.Rand, handshakes: make(chan struct{}, handshakesMax), peers: map[uint64]*peer{},
		addresses: AddressBook{}, peerInfos: map[uint64]PeerInfo{}, handshakeWaiters: map[uint64]chan struct{}{},
		refusals: ringbuffer.New[Refusal](refusalsMax),
	}
	e.ctx, e.stop = context.WithCancel(context.Background())
	return e
}

// Close closes all connections, and waits for their services to return. The caller must close the
// listeners that it passed to Serve.
func (e *Endpoint) Close() {
	e.stop()
	e.mu.Lock()
	conns := slices.Clone(e.conns)
	e.mu.Unlock()
	for _, c := range conns {
		_ = c.Close() // makes its service return
	}
	e.wg.Wait()
}

// startGoroutine runs f in a goroutine that Close waits for. It reports false, and does not run f,
// if Close has been called.
func (e *Endpoint) startGoroutine(f func()) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ctx.Err() != nil {
		return false
	}
	e.wg.Go(f)
	return true
}

// Serve accepts connections until l is closed, and returns the error that ended it.
func (e *Endpoint) Serve(l net.Listener) error {
	for {
		select {
		case e.handshakes <- struct{}{}:
		case <-e.ctx.Done():
			return &ClosedError{}
		}
		conn, err := l.Accept()
		if err != nil {
			<-e.handshakes
			return err
		}
		if !e.startGoroutine(func() { e.serve(conn) }) {
			_ = conn.Close() // the connection is not tracked yet, so Endpoint.Close would miss it
			return &ClosedError{}
		}
	}
}

// serve performs the handshake on an accepted connection, and runs the requested service.
func (e *Endpoint) serve(conn net.Conn) {
	c, err := e.acceptHandshake(conn)
	<-e.handshakes
	if err != nil {
		level := slog.LevelWarn
		if refused, ok := errors.AsType[*RefusedError](err); ok && refused.fromOtherCluster {
			// Members dial a joining node shortly before it learns of its new cluster. If the
			// connection is a real mistake, the other side logs a warning.
			level = slog.LevelInfo
		}
		from := conn.RemoteAddr().String()
		if host, _, err := net.SplitHostPort(from); err == nil {
			from = host // without the port, so that the log can count repeats
		}
		e.recordRefusal(from, err)
		e.options.Logger.Log(e.ctx, level, "refused a connection from another node", "from", from, "err", err)
		_ = conn.Close() // the connection is refused anyway
		return
	}
	defer func() { _ = c.Close() }() // the service has finished
	if !e.trackConn(c) {
		return
	}
	switch c.Service {
	case handshakeService:
	case messagesService:
		e.receive(c, e.options.Receive)
	case gossipService:
		e.receive(c, e.options.ReceiveGossip)
	default:
		e.options.Services[c.Service].Run(e.ctx, c)
	}
}

// acceptHandshake reads the handshake request from conn, and admits or refuses it.
func (e *Endpoint) acceptHandshake(conn net.Conn) (*Conn, error) {
	if err := conn.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	r := bufio.NewReaderSize(conn, bufferBytes)
	var req handshakeRequest
	if err := readHandshake(r, &req); err != nil {
		return nil, err
	}
	if req.Refused != "" {
		return nil, &RefusedError{By: "the other side", Reason: fmt.Sprintf("%.*s", reasonRunesMax, req.Refused)}
	}
	self := e.options.Self()
	resp := handshakeResponse{Version: min(versionMax, req.VersionMax), From: self, Now: e.options.Now()}
	refused := e.checkIdentity(conn, req.From)
	if refused != nil {
		resp.From = Identity{} // reveal nothing to unauthenticated peers
	} else if refused = e.checkRequest(&req, self); refused == nil {
		// checked last, so that a removed node learns of its removal and not just that its
		// credentials are revoked
		refused = e.checkRevoked(conn)
	}
	if refused != nil {
		resp.Refused = &handshakeRefusal{
			Reason: refused.Reason, Remedy: refused.Remedy,
			Removed: refused.Removed, Behind: refused.MissedRecovery, Copied: refused.IsDataCopy, Outdated: refused.OutdatedBuild,
		}
	} else if req.From.ClusterID == self.ClusterID {
		e.recordPeerInfo(&req)
		e.mergeAddresses(req.From, req.Book)
		resp.Book = e.knownAddresses()
	}
	if err := writeHandshake(conn, resp); err != nil {
		return nil, err
	}
	if refused != nil {
		return nil, refused
	}
	c := e.newConn(conn, r, min(max(req.Silence, idleTimeoutMin), idleTimeoutMax))
	c.Peer, c.Service, c.Version = req.From, req.Service, resp.Version
	return c, conn.SetDeadline(time.Time{})
}

// checkRequest returns the reason to refuse a handshake request, or nil.
func (e *Endpoint) checkRequest(req *handshakeRequest, self Identity) *RefusedError {
	service, ok := e.options.Services[req.Service]
	if !ok && req.Service != messagesService && req.Service != handshakeService &&
		(req.Service != gossipService || e.options.ReceiveGossip == nil) {
		return &RefusedError{Reason: "this node does not know the service " + req.Service, Remedy: "upgrade it"}
	}
	if refused := cmp.Or(req.check(self, service.Open), e.compareSettings(req, self)); refused != nil {
		return refused
	}
	return e.admit(req.From, req.Service, service.AllowFromCopies)
}

// admit returns the reason why Options.Admit does not let a node of this cluster use a service, or
// nil. A service with Service.Open set admits every node. If admitsCopies is true, admit overrides
// a refusal that has RefusedError.MayHandOver set, and so lets in a node that runs on a copy of a
// member's data directory.
func (e *Endpoint) admit(from Identity, service string, admitsCopies bool) *RefusedError {
	if e.options.Services[service].Open || e.options.Admit == nil {
		return nil
	}
	refused := asRefusal(e.options.Admit(from))
	if refused != nil && refused.MayHandOver && admitsCopies {
		return nil
	}
	return refused
}

// asRefusal returns the *RefusedError in err, or a new one with the text of err as its reason. It
// returns nil if err is nil.
func asRefusal(err error) *RefusedError {
	if err == nil {
		return nil
	}
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return refused
	}
	return &RefusedError{Reason: err.Error()}
}

// trackConn registers c for Close, and starts its keepalives. It reports false if Close has been
// called.
func (e *Endpoint) trackConn(c *Conn) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ctx.Err() != nil {
		return false
	}
	e.conns = append(e.conns, c)
	e.wg.Go(c.keepAlive)
	return true
}

func (e *Endpoint) untrackConn(c *Conn) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.conns = slices.DeleteFunc(e.conns, func(other *Conn) bool { return other == c })
}

// Dial connects to a service of a member of the cluster. The caller must close the connection.
// Errors: fault.Unavailable, *RefusedError, *ClosedError, and network errors.
func (e *Endpoint) Dial(ctx context.Context, to uint64, service string) (*Conn, error) {
	return e.dialMember(ctx, to, service, e.options.IdleTimeout)
}

// dialMember connects to a member. If an attempt still hangs after dialRestartDelay, and another
// handshake with that node has succeeded since it began, dialMember starts a new attempt. The old
// one may be waiting for a response to packets that were lost while the node was unreachable.
func (e *Endpoint) dialMember(ctx context.Context, to uint64, service string, idleTimeout time.Duration) (*Conn, error) {
	for {
		attempt, cancel := context.WithCancel(ctx)
		handshake := e.NextHandshake(to)
		timer := time.AfterFunc(dialRestartDelay, func() {
			select {
			case <-handshake:
				cancel()
			case <-attempt.Done():
			}
		})
		c, err := e.dialMemberOnce(attempt, to, service, idleTimeout)
		retry := err != nil && attempt.Err() != nil && ctx.Err() == nil
		timer.Stop()
		if cancel(); !retry {
			return c, err
		}
	}
}

// NextHandshake returns a channel that is closed at the next successful handshake, in either
// direction, with the node that has the given Raft ID. LearnAddress closes it too.
func (e *Endpoint) NextHandshake(id uint64) <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	c := e.handshakeWaiters[id]
	if c == nil {
		c = make(chan struct{})
		e.handshakeWaiters[id] = c
	}
	return c
}

// dialMemberOnce tries each known address of a member in turn, and returns the first connection
// that succeeds. It passes the member's own response, whether admission or refusal, to
// reportResponse.
func (e *Endpoint) dialMemberOnce(ctx context.Context, to uint64, service string, idleTimeout time.Duration) (*Conn, error) {
	addresses := e.candidateAddresses(to)
	if len(addresses) == 0 {
		return nil, UnknownNode(to)
	}
	self := e.options.Self().RaftID
	var errs error
	var refusal *RefusedError
	for _, address := range addresses {
		c, err := e.dial(ctx, to, address, service, idleTimeout)
		if err == nil {
			e.reportResponse(self, to, service, nil)
			return c, nil
		}
		if refused, ok := errors.AsType[*RefusedError](err); ok && refused.byMember && refusal == nil {
			refusal = refused
		}
		errs = errors.Join(errs, err)
	}
	if refusal != nil {
		e.reportResponse(self, to, service, refusal)
	}
	return nil, errs
}

// reportResponse calls Options.OnHandshakeResponse, but only for messagesService and
// handshakeService. Every build has these two, and only members may use them. A response for any
// other service implies nothing about this node's membership.
func (e *Endpoint) reportResponse(self, peer uint64, service string, refusal *RefusedError) {
	if e.options.OnHandshakeResponse != nil && (service == messagesService || service == handshakeService) {
		e.options.OnHandshakeResponse(self, peer, refusal)
	}
}

// Handshake connects to a member of the cluster only to exchange addresses. If the member refuses
// this node, the error is a *RefusedError with the reason.
func (e *Endpoint) Handshake(ctx context.Context, to uint64) error {
	_, err := e.Identify(ctx, to)
	return err
}

// Identify is like Handshake, and returns the identity that the member presents.
func (e *Endpoint) Identify(ctx context.Context, to uint64) (Identity, error) {
	c, err := e.Dial(ctx, to, handshakeService)
	if err != nil {
		return Identity{}, err
	}
	return c.Peer, c.Close()
}

// HandshakeAddress is like Identify, for the node at an address.
func (e *Endpoint) HandshakeAddress(ctx context.Context, address string) (Identity, error) {
	c, err := e.DialAddress(ctx, address, handshakeService)
	if err != nil {
		return Identity{}, err
	}
	return c.Peer, c.Close()
}

// IsConnected reports whether an incarnation of the node with the given Raft ID is connected.
// incarnation is its random number (see Identity.Runs). IsConnected considers only connections with
// the short idle timeout of the Heartbeat lane, which detect a failure quickly. It also triggers a
// keepalive on every connection with the node, so that the connections of a dead process are
// closed.
func (e *Endpoint) IsConnected(id uint64, incarnation uint32) (connected bool) {
	for _, c := range e.peerConns(id) {
		if c.isFromIncarnation(incarnation) && c.conn.timeout <= e.options.HeartbeatIdleTimeout {
			connected = true
		}
		select {
		case c.probe <- struct{}{}:
		default:
		}
	}
	return connected
}

// CloseOlderIncarnations closes the connections with all incarnations of a node other than the one
// with the given random number (see Identity.Runs). It leaves a connection open if the peer does
// not track incarnations.
func (e *Endpoint) CloseOlderIncarnations(id uint64, incarnation uint32) {
	for _, c := range e.peerConns(id) {
		if len(c.Peer.Runs) > 0 && !c.isFromIncarnation(incarnation) {
			_ = c.Close() // the next Send or Receive on the connection fails
		}
	}
}

func (e *Endpoint) peerConns(id uint64) (list []*Conn) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range e.conns {
		if c.Peer.RaftID == id {
			list = append(list, c)
		}
	}
	return list
}

// DialAddress connects to a service of the node at an address. If the service has Service.Open set,
// that node may belong to another cluster.
func (e *Endpoint) DialAddress(ctx context.Context, address, service string) (*Conn, error) {
	return e.dial(ctx, 0, address, service, e.options.IdleTimeout)
}

// dial connects to address and performs the handshake. to is the Raft ID of the node that is
// expected there, or 0 for any node.
func (e *Endpoint) dial(ctx context.Context, to uint64, address, service string, idleTimeout time.Duration) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	defer context.AfterFunc(e.ctx, cancel)()
	conn, err := e.options.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	r := bufio.NewReaderSize(conn, bufferBytes)
	self := e.options.Self().RaftID
	resp, err := e.sendHandshake(ctx, conn, r, handshakeRequest{To: to, Service: service, Silence: idleTimeout}, address)
	if err == nil {
		c := e.newConn(conn, r, idleTimeout)
		c.Peer, c.Service, c.Version = resp.From, service, resp.Version
		if service == messagesService || service == gossipService {
			c.laneRaftID = self
		}
		if e.trackConn(c) {
			return c, nil
		}
		err = &ClosedError{}
	}
	_ = conn.Close() // err already describes the failure
	return nil, err
}

// sendHandshake completes and sends req, and reads and checks the response.
func (e *Endpoint) sendHandshake(
	ctx context.Context, conn net.Conn, r *bufio.Reader, req handshakeRequest, address string,
) (resp handshakeResponse, err error) {
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // interrupts blocked I/O
	if refused := e.verify(conn); refused != nil {
		stop()
		return resp, refused
	}
	self := e.options.Self()
	req.VersionMin = versionMin
	req.VersionMax = versionMax
	req.From = self
	req.Now = e.options.Now()
	req.Settings = e.options.Settings
	req.Book = e.knownAddresses()
	if err = writeHandshake(conn, req); err == nil {
		err = readHandshake(r, &resp)
	}
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return resp, err
	}
	if refused := resp.check(self, req.To, address); refused != nil {
		return resp, refused
	}
	if refused := cmp.Or(e.checkIdentity(conn, resp.From), e.admit(resp.From, req.Service, e.options.Services[req.Service].AllowToCopies)); refused != nil {
		return resp, refused
	}
	// Revoked credentials do not block a service with Service.Open set, because the leader uses
	// such a service to notify a removed node of its removal.
	if refused := e.checkRevoked(conn); refused != nil && !e.options.Services[req.Service].Open {
		return resp, refused
	}
	if resp.From.ClusterID == self.ClusterID {
		e.mergeAddresses(resp.From, resp.Book)
	}
	e.compareClocks(resp, req.Now)
	return resp, nil
}

// compareClocks logs a warning if the peer's clock differs enough to make expiration and
// last-write-wins conflict resolution behave unexpectedly. It compares the peer's time with the
// middle of the round trip that began at sentAt, and tolerates the length of that round trip.
func (e *Endpoint) compareClocks(resp handshakeResponse, sentAt time.Time) {
	receivedAt := e.options.Now()
	if skew := resp.Now.Sub(sentAt.Add(receivedAt.Sub(sentAt) / 2)); skew.Abs() > clockDifferenceMax+receivedAt.Sub(sentAt) {
		e.options.Logger.Warn("the clocks of two nodes differ: synchronize them with the same time server",
			"node", resp.From.Tag, "ahead", skew.Round(time.Millisecond).String())
	}
}

// mergeAddresses records the addresses from a handshake: the peer's own, and the ones that it knows
// for other nodes.
func (e *Endpoint) mergeAddresses(from Identity, book AddressBook) {
	self := e.options.Self().RaftID
	e.mu.Lock()
	defer e.mu.Unlock()
	e.learnAddressLocked(from.RaftID, from.Address)
	for id, addresses := range book {
		for _, address := range addresses {
			if id != self && !slices.Contains(e.addresses[id], address) {
				e.addresses[id] = limitAddresses(append(slices.Clip(e.addresses[id]), address))
			}
		}
	}
}

// LearnAddress records an address of a node, which is tried first from now on.
func (e *Endpoint) LearnAddress(id uint64, address string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.learnAddressLocked(id, address)
}

// learnAddressLocked moves address, unless it is empty, to the front of the node's addresses.
// Because the node is probably reachable now, it also ends the back-off of its lanes, and closes
// the channel that NextHandshake has returned for it. e.mu must be held.
func (e *Endpoint) learnAddressLocked(id uint64, address string) {
	if address != "" {
		list := slices.DeleteFunc(slices.Clone(e.addresses[id]), func(a string) bool { return a == address })
		e.addresses[id] = limitAddresses(append([]string{address}, list...))
	}
	if p := e.peers[id]; p != nil {
		p.wake()
	}
	if c := e.handshakeWaiters[id]; c != nil {
		close(c)
		delete(e.handshakeWaiters, id)
	}
}

func limitAddresses(list []string) []string { return list[:min(len(list), addressesMax)] }

// knownAddresses returns a copy of the address book, for a handshake.
func (e *Endpoint) knownAddresses() AddressBook {
	e.mu.Lock()
	defer e.mu.Unlock()
	book := make(AddressBook, len(e.addresses))
	for id, list := range e.addresses {
		book[id] = slices.Clone(list)
	}
	return book
}

// candidateAddresses returns the addresses to try for a node: first the ones from the address book,
// then the ones from Options.Addresses.
func (e *Endpoint) candidateAddresses(to uint64) []string {
	configured := e.options.Addresses(to)
	e.mu.Lock()
	defer e.mu.Unlock()
	list := slices.Clone(e.addresses[to])
	for _, address := range configured {
		if address != "" && !slices.Contains(list, address) {
			list = append(list, address)
		}
	}
	return list
}
