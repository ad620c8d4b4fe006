package transport

import (
	"errors"
	"time"
)

// refusalsMax is how many refusals are kept. It is enough for a caller that polls once per second.
const refusalsMax = 64

// Refusal describes a connection that this node has refused.
type Refusal struct {
	Number uint64 // sequence number, starting at 1
	From   string // the remote host
	Reason string
}

// Refusals returns the recent refusals whose Number is greater than afterNumber, oldest first.
func (e *Endpoint) Refusals(afterNumber uint64) []Refusal {
	list, lost := e.refusals.Since(afterNumber, refusalsMax, nil)
	for i := range list {
		list[i].Number = afterNumber + lost + uint64(i) + 1
	}
	return list
}

// recordRefusal records err if it is a refusal by this node. It ignores other errors, such as a
// peer that disconnected or that refused this node. It also ignores nodes of other clusters,
// because members dial a joining node shortly before that node learns of its new cluster.
func (e *Endpoint) recordRefusal(from string, err error) {
	if refused, ok := errors.AsType[*RefusedError](err); ok && !refused.fromOtherCluster && refused.By == "" {
		e.refusals.Add(Refusal{From: from, Reason: refused.Reason})
	}
}

// recordAttempt records that a lane of any kind has connected (err is nil) or has failed.
func (p *peer) recordAttempt(now time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state.AnyLaneErr, p.lastAttempt = err, now
}

// recordKeepalive records a keepalive from the peer. It clears PeerState.AnyLaneErr only if no lane
// is still retrying, because during a one-way partition, old connections still deliver keepalives
// while new connections fail.
//
// A lane that is retrying records an attempt at least once per handshake timeout plus the longest
// back-off, which jitter can double. If more time has passed since the last attempt, no lane is
// retrying.
func (p *peer) recordKeepalive(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.lastAttempt) > handshakeTimeout+2*redialBackoffMax {
		p.state.AnyLaneErr = nil
	}
}
