package transport

import (
	"context"
	"sync"
	"time"
)

// Lane identifies a queue of messages to another node. Each lane has its own connection.
type Lane uint8

// The lanes.
const (
	// small, urgent Raft messages, such as heartbeats and votes; a full queue drops the oldest
	Heartbeat Lane = iota
	Log            // all other Raft messages; a full queue rejects new ones
	Gossip         // status gossip; a full queue drops the oldest

	laneCount = iota
)

// service returns the name of the service that the lane connects to.
func (l Lane) service() string {
	if l == Gossip {
		return gossipService
	}
	return messagesService
}

// peer is another node to which messages have been posted.
type peer struct {
	lanes [laneCount]*lane

	mu          sync.Mutex // guards the fields below
	state       PeerState
	lastAttempt time.Time // when a lane last connected or failed to connect
	// heartbeatUp is true while the Heartbeat lane is connected.
	heartbeatUp bool
}

// PeerState describes the connections to another node.
type PeerState struct {
	RaftID uint64
	// Connected reports whether Raft messages can reach the node: the Heartbeat lane is connected,
	// or the Log lane has connected since the Heartbeat lane failed.
	Connected bool
	LastSent  time.Time // zero if nothing was ever sent
	LastReply time.Time // the last successful handshake or keepalive
	Err       error     // why Connected is false; nil before the first failure
	// AnyLaneErr is the error of the lane that last connected or failed, or nil if that lane
	// connected. Unlike Err, it includes the Gossip lane, which may carry the only traffic between
	// two followers. recordKeepalive clears an outdated error.
	AnyLaneErr error
}

// IsDown reports whether the node is known to be unreachable. It is false before the first attempt
// to connect has ended.
func (s PeerState) IsDown() bool { return !s.Connected && s.Err != nil }

// Post queues a message for another node, and never blocks. It reports false if it dropped the
// message, because the node is unreachable or does not keep up. A queued message may still be lost.
// message must not be modified afterwards.
func (e *Endpoint) Post(to uint64, l Lane, message []byte) bool {
	e.mu.Lock()
	p := e.peers[to]
	if p == nil && e.ctx.Err() == nil {
		p = &peer{state: PeerState{RaftID: to}}
		for i := range p.lanes {
			p.lanes[i] = &lane{peer: p, to: to, kind: Lane(i), ready: make(chan struct{}, 1), retry: make(chan struct{}, 1)}
			e.wg.Go(func() { e.runLane(p.lanes[i]) })
		}
		e.peers[to] = p
	}
	e.mu.Unlock()
	return p != nil && p.lanes[l].post(message)
}

// Peers returns the connection state of every node to which a message was posted, in no particular
// order.
func (e *Endpoint) Peers() []PeerState {
	e.mu.Lock()
	defer e.mu.Unlock()
	states := make([]PeerState, 0, len(e.peers))
	for _, p := range e.peers {
		p.mu.Lock()
		states = append(states, p.state)
		p.mu.Unlock()
	}
	return states
}

// wake ends the back-off of all lanes, because the node is known to be up.
func (p *peer) wake() {
	for _, l := range p.lanes {
		select {
		case l.retry <- struct{}{}:
		default:
		}
	}
}

// updateState applies change to the peer's state. That state describes Raft traffic, so the Gossip
// lane does not update it.
func (l *lane) updateState(change func(*PeerState)) {
	if l.kind == Gossip {
		return
	}
	l.peer.mu.Lock()
	defer l.peer.mu.Unlock()
	change(&l.peer.state)
}

// recordConnection records that the lane has connected (err is nil) or has failed.
//
// A lane only reconnects when it has something to send, and followers send each other nothing on
// the Log lane. A recorded failure of that lane would therefore never be cleared, so it is ignored
// while the Heartbeat lane, which every node keeps busy, is connected.
func (l *lane) recordConnection(now time.Time, err error) {
	p := l.peer
	p.recordAttempt(now, err)
	p.mu.Lock()
	defer p.mu.Unlock()
	if l.kind == Heartbeat {
		p.heartbeatUp = err == nil
	}
	if l.kind == Gossip || err != nil && p.heartbeatUp {
		return
	}
	p.state.Connected, p.state.Err = err == nil, err
	if err == nil {
		p.state.LastReply = now
	}
}

// lane is the queue of one Lane to one peer.
type lane struct {
	peer  *peer
	to    uint64
	kind  Lane
	ready chan struct{} // capacity 1; signals that the queue is not empty
	retry chan struct{} // capacity 1; signals to reconnect now

	mu         sync.Mutex // guards the fields below
	queue      [][]byte
	bytes      int
	backingOff bool // the lane is backing off, and drops all messages
}

// post queues message, and reports whether it did. A full Heartbeat or Gossip queue drops its
// oldest message to make room. A full Log queue rejects the new message, but an empty one accepts a
// message of any size, so that a message larger than logBytesMax can still be sent.
func (l *lane) post(message []byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.backingOff:
		return false
	case l.kind == Heartbeat && len(l.queue) == heartbeatMessagesMax, l.kind == Gossip && len(l.queue) == gossipMessagesMax:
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

// drain empties the queue and returns its messages.
func (l *lane) drain() [][]byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	messages := l.queue
	l.queue, l.bytes = nil, 0
	return messages
}

// setBackingOff starts or ends the back-off. Starting it discards the queued messages.
func (l *lane) setBackingOff(backingOff bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.backingOff = backingOff; backingOff {
		l.queue, l.bytes = nil, 0
	}
}

// runLane sends the messages that are posted to l, and reconnects with back-off, until the endpoint
// closes. The time that a failed attempt to connect has taken counts toward the following pause.
func (e *Endpoint) runLane(l *lane) {
	backoff, lastLogged, failures := redialBackoffMin, "", 0
	// After a failure, the Heartbeat lane reconnects as soon as the peer completes a handshake with
	// this node, even with nothing to send. Otherwise the peer would count as down until the next
	// message.
	var peerSeen <-chan struct{}
	for {
		select {
		case <-l.ready:
		case <-peerSeen:
		case <-e.ctx.Done():
			return
		}
		start := e.options.Now()
		c, err := e.dialLane(l)
		if err == nil {
			if lastLogged != "" {
				e.options.Logger.Info("reconnected to a node", "node", c.Peer.Tag)
			}
			backoff, lastLogged, failures = redialBackoffMin, "", 0
			err = e.send(l, c)
			start = e.options.Now()
		} else if failures++; failures > 1 && err.Error() != lastLogged && e.ctx.Err() == nil && l.kind == Heartbeat {
			// the first failure is not logged, because a joining node refuses the first attempt
			lastLogged = err.Error()
			e.options.Logger.Warn("cannot connect to a node", "raft_id", l.to, "err", err)
		}
		l.recordConnection(e.options.Now(), err)
		if l.kind == Heartbeat {
			peerSeen = l.retry
		}
		if !e.backOff(l, max(redialBackoffMin, backoff-e.options.Now().Sub(start))) {
			return
		}
		backoff = min(2*backoff, redialBackoffMax)
	}
}

// dialLane connects to the lane's peer. The Heartbeat lane does not wait long for a response that
// may be lost, because after a partition heals, its handshake is the signal for the other
// connections to retry.
func (e *Endpoint) dialLane(l *lane) (*Conn, error) {
	timeout := handshakeTimeout
	if l.kind == Heartbeat {
		timeout = heartbeatHandshakeTimeout
	}
	ctx, cancel := context.WithTimeout(e.ctx, timeout)
	defer cancel()
	return e.dialMember(ctx, l.to, l.kind.service(), e.laneIdleTimeout(l.kind))
}

func (e *Endpoint) laneIdleTimeout(l Lane) time.Duration {
	if l == Heartbeat {
		return e.options.HeartbeatIdleTimeout
	}
	return e.options.IdleTimeout
}

// backOff makes the lane reject posted messages for the given duration plus some jitter, or until
// the peer is known to be up. It reports false if the endpoint is closing.
func (e *Endpoint) backOff(l *lane, pause time.Duration) bool {
	l.setBackingOff(true)
	defer l.setBackingOff(false)
	e.mu.Lock()
	pause += time.Duration(e.rand.Int64N(int64(pause))) // jitter, so that two nodes do not retry in lockstep
	e.mu.Unlock()
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.retry:
		if l.kind == Heartbeat {
			l.signalReady()
		}
	case <-e.ctx.Done():
		return false
	}
	return true
}

// send writes the queued messages, and the ones that are posted later, until the connection fails.
func (e *Endpoint) send(l *lane, c *Conn) error {
	defer func() { _ = c.Close() }() // the returned error has the reason
	l.recordConnection(e.options.Now(), nil)
	ctx, cancel := context.WithCancelCause(e.ctx)
	defer cancel(nil)
	// Calling wg.Go directly is safe: this goroutine is itself counted in e.wg. The reader exits
	// when c is closed.
	e.wg.Go(func() { cancel(e.readKeepalives(l, c)) })
	for {
		if err := c.sendAll(l.drain()); err != nil {
			return err
		}
		l.updateState(func(s *PeerState) { s.LastSent = e.options.Now() })
		select {
		case <-l.ready:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// readKeepalives reads the peer's keepalives, which are the only messages that it sends on a lane.
// It returns the error that ended them.
func (e *Endpoint) readKeepalives(l *lane, c *Conn) error {
	for {
		kind, _, err := readMessage(c.r, nil, 0)
		if err != nil {
			return err
		}
		if kind != kindKeepalive {
			return invalidFrame("unexpected message")
		}
		l.updateState(func(s *PeerState) { s.LastReply = e.options.Now() })
		l.peer.recordKeepalive(e.options.Now())
	}
}

// sendAll sends several messages with one flush.
func (c *Conn) sendAll(messages [][]byte) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	for _, m := range messages {
		if err := c.writeLocked(kindPosted, m); err != nil {
			return err
		}
	}
	return c.w.Flush()
}

// kindPosted is the message kind of posted messages.
const kindPosted = 1

// receive calls handle for each message that another node posts on c, until the connection ends.
func (e *Endpoint) receive(c *Conn, handle func(from uint64, message []byte)) {
	for {
		kind, body, err := c.Receive()
		if err != nil {
			e.options.Logger.Debug("connection from a node ended", "node", c.Peer.Tag, "err", err)
			return
		}
		if kind == kindPosted {
			handle(c.Peer.RaftID, append([]byte(nil), body...))
		}
	}
}
