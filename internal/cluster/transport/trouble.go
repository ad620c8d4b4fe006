package transport

import (
	"errors"
	"time"
)

// refusalsMax is how many refusals are kept for who looks once a second.
const refusalsMax = 64

// Refusal is a connection that this node has turned down.
type Refusal struct {
	Number uint64 // from 1 on
	From   string // the host
	Reason string
}

// Refusals returns the newest refusals with a number above after, oldest first.
func (e *Endpoint) Refusals(after uint64) []Refusal {
	list, lost := e.refusals.Since(after, refusalsMax, nil)
	for i := range list {
		list[i].Number = after + lost + uint64(i) + 1
	}
	return list
}

// noteRefusal leaves out who merely hung up, and nodes of other clusters: members greet a node that joins a moment before it knows them.
func (e *Endpoint) noteRefusal(from string, err error) {
	if refused, ok := errors.AsType[*RefusedError](err); ok && !refused.foreign && refused.By == "" {
		e.refusals.Add(Refusal{From: from, Reason: refused.Reason})
	}
}

// reached notes how the last attempt on any lane went.
func (p *peer) reached(now time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state.Unreached, p.tried = err, now
}

// heard notes a sign of life. That ends a failure only if no lane tries any more: behind a one-way cut, old connections still bring signs while new ones fail.
func (p *peer) heard(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.tried) > greetingTimeout+2*redialLast {
		p.state.Unreached = nil
	}
}
