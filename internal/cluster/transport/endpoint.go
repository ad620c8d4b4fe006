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

	"github.com/rookerydb/rookery/internal/base/tail"
)

// Options configures an Endpoint. Network, Logger, Now, Rand, Self, Addresses and Receive are
// required.
type Options struct {
	Network Network
	Guard   Guard // if nil, the identities that nodes present are trusted
	Logger  *slog.Logger
	Now     func() time.Time
	Rand    *rand.Rand // owned by the Endpoint after New
	// Self returns this node's current identity, which changes when the node joins a cluster.
	Self func() Identity
	// Settings holds the settings that should be equal on all nodes for the cluster to work well.
	// Each handshake includes them, so none may be a secret.
	Settings map[string]string
	// EqualAtJoin names the settings that a node from another cluster must share to connect.
	// Members may differ in them, or a rolling restart could never change one.
	EqualAtJoin []string
	// Addresses returns the last known addresses of a member of the cluster, best first.
	Addresses func(raftID uint64) []string
	// Admit returns a *RefusedError for a node of this cluster that no longer belongs to it. It is
	// called for both incoming and outgoing connections.
	Admit func(from Identity) error
	// OnHandshakeResponse is called with the response of the member peer to a handshake that this
	// node sent under the Raft ID self. A nil refusal means that the peer admitted it. It is called
	// concurrently, and must not block.
	Answered func(self, peer uint64, refusal *RefusedError)
	// Receive is called with each message that another node has posted, and takes ownership of its
	// bytes. It is called concurrently.
	Receive func(from uint64, message []byte)
	// ReceiveGossip is like Receive, for the Gossip lane. If it is nil, gossip connections are
	// refused.
	Hear func(from uint64, message []byte)
	// Services lists the services that other nodes can Dial, by name.
	Services map[string]Service
	// IdleTimeout is how long a connection may be silent before it is closed; 0 means 15 s.
	// HeartbeatIdleTimeout replaces it on the Heartbeat lane, where a few late heartbeats cause an
	// election; 0 means IdleTimeout.
	Silence, PulseSilence time.Duration
}

// Service is the server side of a long exchange.
type Service struct {
	// Open allows nodes of other clusters to use the service.
	Open bool
	// FromCopies accepts connections from a node that Admit refuses with RefusedError.MayHandOver.
	// ToCopies allows this node to dial the service on such a node.
	FromCopies, ToCopies bool
	// Run serves one connection, which is closed when Run returns. ctx is canceled when the
	// endpoint closes.
	Run func(ctx context.Context, c *Conn)
}

// Services that every endpoint has.
const (
	messages = "messages" // receives posted messages
	gossip   = "gossip"   // receives the posted messages of the Gossip lane
	greet    = "greet"    // closes right after the handshake
)

// Endpoint is this node's side of all connections to other nodes. Its methods are safe for
// concurrent use.
type Endpoint struct {
	o         Options
	ctx       context.Context //nolint:containedctx // the life of all goroutines, which Close ends
	stop      context.CancelFunc
	work      sync.WaitGroup
	greetings chan struct{} // semaphore with one element for each incoming handshake in progress
	refusals  *tail.Log[Refusal]

	mu       sync.Mutex // guards the fields below
	rand     *rand.Rand
	peers    map[uint64]*peer
	book     Book                     // learned from handshakes
	met      map[uint64]Met           // the last handshake of each member
	conns    []*Conn                  // oldest first
	arrivals map[uint64]chan struct{} // the channels that NextHandshake has returned
}

// New returns an endpoint that can post and dial. Call Serve to accept connections too.
func New(o Options) *Endpoint {
	if o.Silence == 0 {
		o.Silence = silenceDefault
	}
	if o.PulseSilence == 0 {
		o.PulseSilence = o.Silence
	}
	e := &Endpoint{
		o: o, rand: o.Rand, greetings: make(chan struct{}, greetingsMax), peers: map[uint64]*peer{}, book: Book{}, met: map[uint64]Met{}, arrivals: map[uint64]chan struct{}{},
		refusals: tail.New[Refusal](refusalsMax),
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
	e.work.Wait()
}

// start runs f in a goroutine that Close waits for. It reports false, and does not run f, if Close
// has been called.
func (e *Endpoint) start(f func()) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ctx.Err() != nil {
		return false
	}
	e.work.Go(f)
	return true
}

// Serve accepts connections until l is closed, and returns the error that ended it.
func (e *Endpoint) Serve(l net.Listener) error {
	for {
		select {
		case e.greetings <- struct{}{}:
		case <-e.ctx.Done():
			return &ClosedError{}
		}
		conn, err := l.Accept()
		if err != nil {
			<-e.greetings
			return err
		}
		if !e.start(func() { e.serve(conn) }) {
			_ = conn.Close() // not tracked yet, so Close would miss it
			return &ClosedError{}
		}
	}
}

// serve performs the handshake on an accepted connection, and runs the requested service.
func (e *Endpoint) serve(conn net.Conn) {
	c, err := e.answer(conn)
	<-e.greetings
	if err != nil {
		level := slog.LevelWarn
		if refused, ok := errors.AsType[*RefusedError](err); ok && refused.foreign {
			// members dial a joining node just before it knows them; if it is a real mistake, the
			// other side logs a warning
			level = slog.LevelInfo
		}
		from := conn.RemoteAddr().String()
		if host, _, err := net.SplitHostPort(from); err == nil {
			from = host // without the port, so that the log can count repeats
		}
		e.noteRefusal(from, err)
		e.o.Logger.Log(e.ctx, level, "refused a connection from another node", "from", from, "err", err)
		_ = conn.Close() // the connection is refused anyway
		return
	}
	defer func() { _ = c.Close() }() // the service has finished
	if !e.remember(c) {
		return
	}
	switch c.Service {
	case greet:
	case messages:
		e.receive(c, e.o.Receive)
	case gossip:
		e.receive(c, e.o.Hear)
	default:
		e.o.Services[c.Service].Run(e.ctx, c)
	}
}

// acceptHandshake reads the handshake request from conn, and admits or refuses it.
func (e *Endpoint) answer(conn net.Conn) (*Conn, error) {
	if err := conn.SetDeadline(time.Now().Add(greetingTimeout)); err != nil {
		return nil, err
	}
	r := bufio.NewReaderSize(conn, bufferBytes)
	var g greeting
	if err := readHello(r, &g); err != nil {
		return nil, err
	}
	if g.Refused != "" {
		return nil, &RefusedError{By: "the other side", Reason: fmt.Sprintf("%.*s", reasonRunesMax, g.Refused)}
	}
	self := e.o.Self()
	w := welcome{Version: min(versionMax, g.VersionMax), From: self, Now: e.o.Now()}
	refused := e.identify(conn, g.From)
	if refused != nil {
		w.From = Identity{} // reveal nothing to unauthenticated peers
	} else if refused = e.judge(&g, self); refused == nil {
		refused = e.checkRevoked(conn) // checked last, so that a removed node is refused for its removal
	}
	if refused != nil {
		w.Refused = &refusal{
			Reason: refused.Reason, Remedy: refused.Remedy,
			Removed: refused.Removed, Behind: refused.Behind, Copied: refused.Copied, Outdated: refused.Outdated,
		}
	} else if g.From.ClusterID == self.ClusterID {
		e.meet(&g)
		e.learn(g.From, g.Book)
		w.Book = e.knownAddresses()
	}
	if err := writeHello(conn, w); err != nil {
		return nil, err
	}
	if refused != nil {
		return nil, refused
	}
	c := e.newConn(conn, r, min(max(g.Silence, shortestSilence), longestSilence))
	c.Peer, c.Service, c.Version = g.From, g.Service, w.Version
	return c, conn.SetDeadline(time.Time{})
}

// checkRequest returns the reason to refuse a handshake request, or nil.
func (e *Endpoint) judge(g *greeting, self Identity) *RefusedError {
	service, ok := e.o.Services[g.Service]
	if !ok && g.Service != messages && g.Service != greet && (g.Service != gossip || e.o.Hear == nil) {
		return &RefusedError{Reason: "this node does not know the service " + g.Service, Remedy: "upgrade it"}
	}
	if refused := cmp.Or(g.judge(self, service.Open), e.compareSettings(g, self)); refused != nil {
		return refused
	}
	return e.admit(g.From, g.Service, service.FromCopies)
}

// admit returns the reason why a node of this cluster may not use a service, or nil.
func (e *Endpoint) admit(from Identity, service string, admitsCopies bool) *RefusedError {
	if e.o.Services[service].Open || e.o.Admit == nil {
		return nil
	}
	refused := refusalOf(e.o.Admit(from))
	if refused != nil && refused.MayHandOver && admitsCopies {
		return nil
	}
	return refused
}

func refusalOf(err error) *RefusedError {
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
func (e *Endpoint) remember(c *Conn) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ctx.Err() != nil {
		return false
	}
	e.conns = append(e.conns, c)
	e.work.Go(c.keepAlive)
	return true
}

func (e *Endpoint) forget(c *Conn) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.conns = slices.DeleteFunc(e.conns, func(other *Conn) bool { return other == c })
}

// Dial connects to a service of a member of the cluster. The caller must close the connection.
// Errors: *UnknownNodeError, *RefusedError, *ClosedError, and network errors.
func (e *Endpoint) Dial(ctx context.Context, to uint64, service string) (*Conn, error) {
	return e.dialMember(ctx, to, service, e.o.Silence)
}

// dialMember connects to a member. It restarts an attempt that hangs if a handshake with that node
// succeeds in the meantime, because the attempt may be waiting for a response to packets that were
// lost while the node was away.
func (e *Endpoint) dialMember(ctx context.Context, to uint64, service string, silence time.Duration) (*Conn, error) {
	for {
		attempt, cancel := context.WithCancel(ctx)
		arrival := e.Arrival(to)
		patience := time.AfterFunc(dialPatience, func() {
			select {
			case <-arrival:
				cancel()
			case <-attempt.Done():
			}
		})
		c, err := e.tryMember(attempt, to, service, silence)
		again := err != nil && attempt.Err() != nil && ctx.Err() == nil
		patience.Stop()
		if cancel(); !again {
			return c, err
		}
	}
}

// NextHandshake returns a channel that is closed at the next successful handshake, in either
// direction, with the node that has the given Raft ID. LearnAddress closes it too.
func (e *Endpoint) Arrival(id uint64) <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	c := e.arrivals[id]
	if c == nil {
		c = make(chan struct{})
		e.arrivals[id] = c
	}
	return c
}

func (e *Endpoint) tryMember(ctx context.Context, to uint64, service string, silence time.Duration) (*Conn, error) {
	addresses := e.addressesOf(to)
	if len(addresses) == 0 {
		return nil, &UnknownNodeError{RaftID: to}
	}
	self := e.o.Self().RaftID
	var errs error
	var refusal *RefusedError
	for _, address := range addresses {
		c, err := e.dial(ctx, to, address, service, silence)
		if err == nil {
			e.reportAnswer(self, to, service, nil)
			return c, nil
		}
		if refused, ok := errors.AsType[*RefusedError](err); ok && refused.byMember && refusal == nil {
			refusal = refused
		}
		errs = errors.Join(errs, err)
	}
	if refusal != nil {
		e.reportAnswer(self, to, service, refusal)
	}
	return nil, errs
}

// reportResponse calls Options.OnHandshakeResponse for the services that every build has and only
// members may use. A response for any other service says nothing about this node's membership.
func (e *Endpoint) reportAnswer(self, peer uint64, service string, refusal *RefusedError) {
	if e.o.Answered != nil && (service == messages || service == greet) {
		e.o.Answered(self, peer, refusal)
	}
}

// Handshake connects to a member of the cluster only to exchange addresses. A *RefusedError says
// why the member refuses this node.
func (e *Endpoint) Greet(ctx context.Context, to uint64) error {
	_, err := e.Identify(ctx, to)
	return err
}

// Identify is like Handshake, and returns the identity that the member presents.
func (e *Endpoint) Identify(ctx context.Context, to uint64) (Identity, error) {
	c, err := e.Dial(ctx, to, greet)
	if err != nil {
		return Identity{}, err
	}
	return c.Peer, c.Close()
}

// HandshakeAddress is like Identify, for the node at an address.
func (e *Endpoint) GreetAddress(ctx context.Context, address string) (Identity, error) {
	c, err := e.DialAddress(ctx, address, greet)
	if err != nil {
		return Identity{}, err
	}
	return c.Peer, c.Close()
}

// IsConnected reports whether the given incarnation of a node is connected. It considers only
// connections with the short idle timeout of the Heartbeat lane, which detect a failure quickly. It
// also triggers a keepalive on every connection with the node, so that the connections of a dead
// process are closed.
func (e *Endpoint) IsConnected(id uint64, run uint32) (connected bool) {
	for _, c := range e.connsOf(id) {
		if c.isOf(run) && c.conn.silence <= e.o.PulseSilence {
			connected = true
		}
		select {
		case c.probe <- struct{}{}:
		default:
		}
	}
	return connected
}

// CloseOlderIncarnations closes the connections with all incarnations of a node other than the
// given one.
func (e *Endpoint) EndEarlier(id uint64, run uint32) {
	for _, c := range e.connsOf(id) {
		if len(c.Peer.Runs) > 0 && !c.isOf(run) {
			_ = c.Close() // the connection's user gets the error
		}
	}
}

func (e *Endpoint) connsOf(id uint64) (list []*Conn) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range e.conns {
		if c.Peer.RaftID == id {
			list = append(list, c)
		}
	}
	return list
}

// DialAddress connects to a service of the node at an address. If the service is open, that node
// may belong to another cluster.
func (e *Endpoint) DialAddress(ctx context.Context, address, service string) (*Conn, error) {
	return e.dial(ctx, 0, address, service, e.o.Silence)
}

func (e *Endpoint) dial(ctx context.Context, to uint64, address, service string, silence time.Duration) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, greetingTimeout)
	defer cancel()
	defer context.AfterFunc(e.ctx, cancel)()
	conn, err := e.o.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	r := bufio.NewReaderSize(conn, bufferBytes)
	self := e.o.Self().RaftID
	w, err := e.greet(ctx, conn, r, greeting{To: to, Service: service, Silence: silence}, address)
	if err == nil {
		c := e.newConn(conn, r, silence)
		c.Peer, c.Service, c.Version = w.From, service, w.Version
		if service == messages || service == gossip {
			c.postsAs = self
		}
		if e.remember(c) {
			return c, nil
		}
		err = &ClosedError{}
	}
	_ = conn.Close() // err has the reason
	return nil, err
}

// sendHandshake completes and sends req, and reads and checks the response.
func (e *Endpoint) greet(ctx context.Context, conn net.Conn, r *bufio.Reader, g greeting, address string) (w welcome, err error) {
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // interrupts blocked I/O
	if refused := e.verify(conn); refused != nil {
		stop()
		return w, refused
	}
	self := e.o.Self()
	g.VersionMin, g.VersionMax, g.From, g.Now, g.Settings, g.Book = versionMin, versionMax, self, e.o.Now(), e.o.Settings, e.knownAddresses()
	if err = writeHello(conn, g); err == nil {
		err = readHello(r, &w)
	}
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return w, err
	}
	if refused := w.judge(self, g.To, address); refused != nil {
		return w, refused
	}
	if refused := cmp.Or(e.identify(conn, w.From), e.admit(w.From, g.Service, e.o.Services[g.Service].ToCopies)); refused != nil {
		return w, refused
	}
	// a removed node may still be notified of its removal
	if refused := e.checkRevoked(conn); refused != nil && !e.o.Services[g.Service].Open {
		return w, refused
	}
	if w.From.ClusterID == self.ClusterID {
		e.learn(w.From, w.Book)
	}
	e.compareClocks(w, g.Now)
	return w, nil
}

// compareClocks logs a warning if the peer's clock differs enough to make expiration and
// last-write-wins conflict resolution behave unexpectedly.
func (e *Endpoint) compareClocks(w welcome, sent time.Time) {
	back := e.o.Now()
	if ahead := w.Now.Sub(sent.Add(back.Sub(sent) / 2)); ahead.Abs() > clockDifferenceMax+back.Sub(sent) {
		e.o.Logger.Warn("the clocks of two nodes differ: synchronize them with the same time server", "node", w.From.Tag, "ahead", ahead.Round(time.Millisecond).String())
	}
}

// mergeAddresses records the addresses from a handshake: the peer's own, and the ones that it knows
// for other nodes.
func (e *Endpoint) learn(from Identity, book Book) {
	self := e.o.Self().RaftID
	e.mu.Lock()
	defer e.mu.Unlock()
	e.learnLocked(from.RaftID, from.Address)
	for id, addresses := range book {
		for _, address := range addresses {
			if id != self && !slices.Contains(e.book[id], address) {
				e.book[id] = bounded(append(slices.Clip(e.book[id]), address))
			}
		}
	}
}

// LearnAddress records an address of a node, which is tried first from now on.
func (e *Endpoint) Learn(id uint64, address string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.learnLocked(id, address)
}

func (e *Endpoint) learnLocked(id uint64, address string) {
	if address != "" {
		list := slices.DeleteFunc(slices.Clone(e.book[id]), func(a string) bool { return a == address })
		e.book[id] = bounded(append([]string{address}, list...))
	}
	if p := e.peers[id]; p != nil {
		p.wake()
	}
	if c := e.arrivals[id]; c != nil {
		close(c)
		delete(e.arrivals, id)
	}
}

func bounded(list []string) []string { return list[:min(len(list), addressesMax)] }

// knownAddresses returns a copy of the address book, for a handshake.
func (e *Endpoint) knownAddresses() Book {
	e.mu.Lock()
	defer e.mu.Unlock()
	book := make(Book, len(e.book))
	for id, list := range e.book {
		book[id] = slices.Clone(list)
	}
	return book
}

// addressesOf returns the addresses to try for a node: first the ones from the address book, then
// the ones from Options.Addresses.
func (e *Endpoint) addressesOf(to uint64) []string {
	known := e.o.Addresses(to)
	e.mu.Lock()
	defer e.mu.Unlock()
	list := slices.Clone(e.book[to])
	for _, address := range known {
		if address != "" && !slices.Contains(list, address) {
			list = append(list, address)
		}
	}
	return list
}
