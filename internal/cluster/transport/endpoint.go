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

// Options says who a node is and what it does for others. All but Guard, Settings, EqualAtJoin, Admit, Answered, Hear, Services and Silence are required.
type Options struct {
	Network Network
	Guard   Guard // nil: nodes are who they say
	Logger  *slog.Logger
	Now     func() time.Time
	Rand    *rand.Rand // owned by the endpoint from here on
	// Self is who the node is now. Joining a cluster changes it.
	Self func() Identity
	// Settings are those that a cluster works badly with when they differ. Each greeting tells them, so none may be a secret.
	Settings map[string]string
	// EqualAtJoin names those of them that a node of another cluster must share. Members may differ: else no rolling restart could change one.
	EqualAtJoin []string
	// Addresses returns where a member of the cluster was last known to be, the best one first.
	Addresses func(raftID uint64) []string
	// Admit refuses nodes of this cluster that do not belong to it any more, with a *RefusedError. It is asked about whoever connects, and about whoever this node connects to.
	Admit func(from Identity) error
	// Answered reports how the member peer has answered a greeting that this node sent under the Raft
	// ID self. A nil refusal means that the peer admitted it. It is called by many goroutines, and
	// must not block.
	Answered func(self, peer uint64, refusal *RefusedError)
	// Receive takes a message that another node has posted, and owns its bytes. It is called by many goroutines.
	Receive func(from uint64, message []byte)
	// Hear does the same for the Gossip lane. Nil refuses it.
	Hear func(from uint64, message []byte)
	// Services are what nodes can open a connection for with Dial, by name.
	Services map[string]Service
	// Silence is the time without a sign of life after which a connection ends; 0 means 15 s. PulseSilence is that of the Pulse lane,
	// where a few heartbeats late are an election; 0 means Silence.
	Silence, PulseSilence time.Duration
}

// Service is one side of a long exchange.
type Service struct {
	// Open lets nodes of other clusters use it.
	Open bool
	// FromCopies lets a node use it that Admit refuses with RefusedError.MayHandOver. ToCopies
	// lets this node use it on such a node.
	FromCopies, ToCopies bool
	// Run has the connection until it returns. ctx ends with the endpoint.
	Run func(ctx context.Context, c *Conn)
}

// Services that every endpoint has.
const (
	messages = "messages" // takes what was posted
	gossip   = "gossip"   // the same, of the Gossip lane
	greet    = "greet"    // ends at once: the greeting was all
)

// Endpoint is this node's side of all connections to others. Its methods may be called by any number of goroutines.
type Endpoint struct {
	o         Options
	ctx       context.Context //nolint:containedctx // the life of all goroutines, which Close ends
	stop      context.CancelFunc
	work      sync.WaitGroup
	greetings chan struct{} // holds an element for each connection that greets
	refusals  *tail.Log[Refusal]

	mu       sync.Mutex // guards what follows
	rand     *rand.Rand
	peers    map[uint64]*peer
	book     Book                     // what greetings have told
	met      map[uint64]Met           // likewise
	conns    []*Conn                  // in the order in which they began
	arrivals map[uint64]chan struct{} // that Arrival has returned
}

// New returns an endpoint that can post and dial. Serve lets others in.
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

// Close ends all connections, and waits for their services. Listeners given to Serve are the caller's to close.
func (e *Endpoint) Close() {
	e.stop()
	e.mu.Lock()
	conns := slices.Clone(e.conns)
	e.mu.Unlock()
	for _, c := range conns {
		_ = c.Close() // its service ends by it
	}
	e.work.Wait()
}

// start runs f in a goroutine that Close waits for, unless it was called.
func (e *Endpoint) start(f func()) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ctx.Err() != nil {
		return false
	}
	e.work.Go(f)
	return true
}

// Serve accepts connections until l is closed, and returns why it ended.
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
			_ = conn.Close() // nobody has heard of it
			return &ClosedError{}
		}
	}
}

// serve greets a node that has connected, and runs the service that it asks for.
func (e *Endpoint) serve(conn net.Conn) {
	c, err := e.answer(conn)
	<-e.greetings
	if err != nil {
		level := slog.LevelWarn
		if refused, ok := errors.AsType[*RefusedError](err); ok && refused.foreign {
			level = slog.LevelInfo // members look for a node that joins a moment before it knows them; if it is a mistake, the other side warns
		}
		from := conn.RemoteAddr().String()
		if host, _, err := net.SplitHostPort(from); err == nil {
			from = host // so that the log can count repeats
		}
		e.noteRefusal(from, err)
		e.o.Logger.Log(e.ctx, level, "refused a connection of another node", "from", from, "err", err)
		_ = conn.Close() // it has nothing more to say
		return
	}
	defer func() { _ = c.Close() }() // what was to be said is said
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

// answer reads the greeting of conn, and welcomes or refuses it.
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
		w.From = Identity{} // nothing for strangers
	} else if refused = e.judge(&g, self); refused == nil {
		refused = e.checkRevoked(conn) // last: a node that was removed has to hear just that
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

// judge says why the node that greets is refused, or nil.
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

// admit says why a node of this cluster takes no part in a service, or nil.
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

// remember notes c for Close. It is false when that was called.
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

// Dial connects to a member of the cluster for one of its services. The caller closes the connection. Errors: *UnknownNodeError,
// *RefusedError, *ClosedError, and those of the network.
func (e *Endpoint) Dial(ctx context.Context, to uint64, service string) (*Conn, error) {
	return e.dialMember(ctx, to, service, e.o.Silence)
}

// dialMember begins anew when a node shows itself that was away: the network may go on waiting for an answer to what it lost.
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

// Arrival returns a channel that is closed when a node greets this one, or answers its greeting.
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

// reportAnswer calls Options.Answered for the services that every build has and only members may
// use. An answer for any other service says nothing about this node's membership.
func (e *Endpoint) reportAnswer(self, peer uint64, service string, refusal *RefusedError) {
	if e.o.Answered != nil && (service == messages || service == greet) {
		e.o.Answered(self, peer, refusal)
	}
}

// Greet exchanges addresses with a member of the cluster. A *RefusedError says why it does not want to know this node.
func (e *Endpoint) Greet(ctx context.Context, to uint64) error {
	_, err := e.Identify(ctx, to)
	return err
}

// Identify is Greet that returns what the member says of itself.
func (e *Endpoint) Identify(ctx context.Context, to uint64) (Identity, error) {
	c, err := e.Dial(ctx, to, greet)
	if err != nil {
		return Identity{}, err
	}
	return c.Peer, c.Close()
}

// GreetAddress is Greet for whoever is at an address.
func (e *Endpoint) GreetAddress(ctx context.Context, address string) (Identity, error) {
	c, err := e.DialAddress(ctx, address, greet)
	if err != nil {
		return Identity{}, err
	}
	return c.Peer, c.Close()
}

// IsConnected reports whether a start of a node is connected, as far as that shows quickly: by the Pulse lane. It asks for a sign of life over all connections with the node, so that those
// end that a process has left that is gone.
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

// EndEarlier ends the connections with earlier starts of a node than run.
func (e *Endpoint) EndEarlier(id uint64, run uint32) {
	for _, c := range e.connsOf(id) {
		if len(c.Peer.Runs) > 0 && !c.isOf(run) {
			_ = c.Close() // who uses it gets to know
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

// DialAddress connects to whoever is at an address, also to a node of another cluster, if its service is open.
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
	_ = conn.Close() // the reason is in err
	return nil, err
}

// greet sends g, completed, and reads the answer.
func (e *Endpoint) greet(ctx context.Context, conn net.Conn, r *bufio.Reader, g greeting, address string) (w welcome, err error) {
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // ends what waits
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
	if refused := e.checkRevoked(conn); refused != nil && !e.o.Services[g.Service].Open { // a removed node may be told that it is
		return w, refused
	}
	if w.From.ClusterID == self.ClusterID {
		e.learn(w.From, w.Book)
	}
	e.compareClocks(w, g.Now)
	return w, nil
}

// compareClocks warns when expirations and "the latest version wins" would surprise people.
func (e *Endpoint) compareClocks(w welcome, sent time.Time) {
	back := e.o.Now()
	if ahead := w.Now.Sub(sent.Add(back.Sub(sent) / 2)); ahead.Abs() > clockDifferenceMax+back.Sub(sent) {
		e.o.Logger.Warn("the clocks of two nodes differ: set them by the same time server", "node", w.From.Tag, "ahead", ahead.Round(time.Millisecond).String())
	}
}

// learn takes over addresses from a greeting: that of the node itself, and those that it knows of others.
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

// Learn says that a node is at an address. That is where it is looked for first, from now on.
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

// knownAddresses returns a copy of the book for a greeting.
func (e *Endpoint) knownAddresses() Book {
	e.mu.Lock()
	defer e.mu.Unlock()
	book := make(Book, len(e.book))
	for id, list := range e.book {
		book[id] = slices.Clone(list)
	}
	return book
}

// addressesOf returns where a node may be: what it has said itself, then what the cluster knows.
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
