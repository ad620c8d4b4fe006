package transport

import (
	"context"
	"sync"
	"time"
)

// Lane is a queue of messages to another node, with a connection of its own.
type Lane uint8

// The lanes.
const (
	Pulse  Lane = iota // small and urgent: heartbeats, votes. When the queue is full, the oldest goes.
	Log                // the rest of the cluster's log. When the queue is full, nothing more is taken.
	Gossip             // what nodes say of themselves. When the queue is full, the oldest goes.

	laneCount = iota
)

// service is what a lane connects to.
func (l Lane) service() string {
	if l == Gossip {
		return gossip
	}
	return messages
}

// peer is another node to which something was posted.
type peer struct {
	lanes [laneCount]*lane

	mu    sync.Mutex // guards what follows
	state PeerState
	tried time.Time // when a lane last connected, or failed to
	// pulseUp is true while the Pulse lane is connected.
	pulseUp bool
}

// PeerState says how the connections to another node are.
type PeerState struct {
	RaftID    uint64
	Connected bool      // the Pulse lane is connected, or the Log lane has connected since that failed
	LastSent  time.Time // zero: never
	LastReply time.Time // any sign of life
	Err       error     // why it is not connected
	Unreached error     // the same of all lanes, gossip too: followers have no other connection with each other
}

// IsDown reports whether the node is known to be unreachable. It is false before the first attempt
// to connect has ended.
func (s PeerState) IsDown() bool { return !s.Connected && s.Err != nil }

// Post sends a message to another node, and never waits. It is false when the message is not taken: the node cannot be reached, or does
// not keep up. One that is taken may still be lost. message must not be changed afterwards.
func (e *Endpoint) Post(to uint64, l Lane, message []byte) bool {
	e.mu.Lock()
	p := e.peers[to]
	if p == nil && e.ctx.Err() == nil {
		p = &peer{state: PeerState{RaftID: to}}
		for i := range p.lanes {
			p.lanes[i] = &lane{peer: p, to: to, kind: Lane(i), ready: make(chan struct{}, 1), retry: make(chan struct{}, 1)}
			e.work.Go(func() { e.runLane(p.lanes[i]) })
		}
		e.peers[to] = p
	}
	e.mu.Unlock()
	return p != nil && p.lanes[l].post(message)
}

// Peers returns how the connections to all nodes are to which something was posted, in no order.
func (e *Endpoint) Peers() []PeerState {
	e.mu.Lock()
	defer e.mu.Unlock()
	list := make([]PeerState, 0, len(e.peers))
	for _, p := range e.peers {
		p.mu.Lock()
		list = append(list, p.state)
		p.mu.Unlock()
	}
	return list
}

// wake ends the pause before the next attempt: the node is there.
func (p *peer) wake() {
	for _, l := range p.lanes {
		select {
		case l.retry <- struct{}{}:
		default:
		}
	}
}

// note changes what is known of the other node. That is about the cluster's log: gossip says nothing of it.
func (l *lane) note(change func(*PeerState)) {
	if l.kind == Gossip {
		return
	}
	l.peer.mu.Lock()
	defer l.peer.mu.Unlock()
	change(&l.peer.state)
}

// noteConnection records that the lane has connected (err is nil) or has failed.
//
// A lane only reconnects when it has something to send, and followers send each other nothing on
// the Log lane. A failure of that lane would therefore never be corrected, so it does not count
// while the Pulse lane, which every node keeps busy, is connected.
func (l *lane) noteConnection(now time.Time, err error) {
	p := l.peer
	p.reached(now, err)
	p.mu.Lock()
	defer p.mu.Unlock()
	if l.kind == Pulse {
		p.pulseUp = err == nil
	}
	if l.kind == Gossip || err != nil && p.pulseUp {
		return
	}
	p.state.Connected, p.state.Err = err == nil, err
	if err == nil {
		p.state.LastReply = now
	}
}

// lane is one queue.
type lane struct {
	peer  *peer
	to    uint64
	kind  Lane
	ready chan struct{} // capacity 1: there is something in the queue
	retry chan struct{} // capacity 1: try to connect now

	mu    sync.Mutex // guards what follows
	queue [][]byte
	bytes int
	down  bool // the node cannot be reached for now
}

func (l *lane) post(message []byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.down:
		return false
	case l.kind == Pulse && len(l.queue) == pulseMessagesMax, l.kind == Gossip && len(l.queue) == gossipMessagesMax:
		l.bytes -= len(l.queue[0])
		l.queue = l.queue[1:]
	case l.kind == Log && len(l.queue) > 0 && (len(l.queue) == logMessagesMax || l.bytes+len(message) > logBytesMax):
		return false
	}
	l.queue, l.bytes = append(l.queue, message), l.bytes+len(message)
	l.signalReady()
	return true
}

// signalReady wakes the lane's goroutine without blocking.
func (l *lane) signalReady() {
	select {
	case l.ready <- struct{}{}:
	default:
	}
}

// take empties the queue.
func (l *lane) take() [][]byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	list := l.queue
	l.queue, l.bytes = nil, 0
	return list
}

func (l *lane) setDown(down bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.down = down; down {
		l.queue, l.bytes = nil, 0
	}
}

// runLane sends what is posted until the endpoint closes.
func (e *Endpoint) runLane(l *lane) {
	pause, said, failures := redialFirst, "", 0
	// After a failure, the Pulse lane reconnects as soon as the node greets this one, even with
	// nothing to send. Otherwise the node would count as down until the next message.
	var arrived <-chan struct{}
	for {
		select {
		case <-l.ready:
		case <-arrived:
		case <-e.ctx.Done():
			return
		}
		began := e.o.Now()
		c, err := e.reach(l)
		if err == nil {
			if said != "" {
				e.o.Logger.Info("connected to a node again", "node", c.Peer.Tag)
			}
			pause, said, failures = redialFirst, "", 0
			err = e.send(l, c)
			began = e.o.Now()
		} else if failures++; failures > 1 && err.Error() != said && e.ctx.Err() == nil && l.kind == Pulse { // a node that joins refuses the first try
			said = err.Error()
			e.o.Logger.Warn("cannot connect to a node", "raft_id", l.to, "err", err)
		}
		l.noteConnection(e.o.Now(), err)
		if l.kind == Pulse {
			arrived = l.retry
		}
		if !e.rest(l, max(redialFirst, pause-e.o.Now().Sub(began))) {
			return
		}
		pause = min(2*pause, redialLast)
	}
}

// reach connects to the node that l is for. Heartbeats do not wait long for an answer that may be lost: when a cut is over, they are what shows it to everybody else.
func (e *Endpoint) reach(l *lane) (*Conn, error) {
	limit := greetingTimeout
	if l.kind == Pulse {
		limit = pulseGreetingTimeout
	}
	ctx, cancel := context.WithTimeout(e.ctx, limit)
	defer cancel()
	return e.dialMember(ctx, l.to, l.kind.service(), e.silenceOf(l.kind))
}

func (e *Endpoint) silenceOf(l Lane) time.Duration {
	if l == Pulse {
		return e.o.PulseSilence
	}
	return e.o.Silence
}

// rest lets nothing be posted for a while, unless the node shows itself. It is false when the endpoint closes.
func (e *Endpoint) rest(l *lane, pause time.Duration) bool {
	l.setDown(true)
	defer l.setDown(false)
	e.mu.Lock()
	pause += time.Duration(e.rand.Int64N(int64(pause))) // nodes that lost each other do not meet again by the clock
	e.mu.Unlock()
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.retry:
		if l.kind == Pulse {
			l.signalReady()
		}
	case <-e.ctx.Done():
		return false
	}
	return true
}

// send writes what is in the queue, and what comes, until the connection ends.
func (e *Endpoint) send(l *lane, c *Conn) error {
	defer func() { _ = c.Close() }() // why is in the error
	l.noteConnection(e.o.Now(), nil)
	ctx, gone := context.WithCancelCause(e.ctx)
	defer gone(nil)
	e.work.Go(func() { gone(e.listen(l, c)) }) // e.ctx has not ended, or its connection is closed already
	for {
		if err := c.sendAll(l.take()); err != nil {
			return err
		}
		l.note(func(s *PeerState) { s.LastSent = e.o.Now() })
		select {
		case <-l.ready:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// listen waits for signs of life, as nothing else comes back; the error is why there are none any more.
func (e *Endpoint) listen(l *lane, c *Conn) error {
	for {
		kind, _, err := readMessage(c.r, nil, 0)
		if err != nil {
			return err
		}
		if kind != kindPing {
			return &FrameError{Why: "nothing was asked for"}
		}
		l.note(func(s *PeerState) { s.LastReply = e.o.Now() })
		l.peer.heard(e.o.Now())
	}
}

// sendAll sends messages together.
func (c *Conn) sendAll(list [][]byte) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	for _, m := range list {
		if err := c.put(kindPosted, m); err != nil {
			return err
		}
	}
	return c.w.Flush()
}

// kindPosted is the kind of what was posted.
const kindPosted = 1

// receive hands over what another node has posted.
func (e *Endpoint) receive(c *Conn, take func(from uint64, message []byte)) {
	for {
		kind, body, err := c.Receive()
		if err != nil {
			e.o.Logger.Debug("connection of a node ended", "node", c.Peer.Tag, "err", err)
			return
		}
		if kind == kindPosted {
			take(c.Peer.RaftID, append([]byte(nil), body...))
		}
	}
}
