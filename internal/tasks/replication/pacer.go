package replication

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
)

// Pacer slows the feeding of replicas while the mentor's node is serving clients. It spaces out the
// steps of feeding, each of which sends one batch or one chunk of an attachment. All databases of a
// node share one Pacer, because they share the CPU and the disk. If Options.Pacer is nil, feeding
// never waits. A Pacer is safe for concurrent use.
type Pacer struct {
	now      func() time.Time
	requests func() uint64

	mu              sync.Mutex // guards the fields below
	sampledAt       time.Time
	sampledRequests uint64 // request count at sampledAt
	// the node served at least busyRequests between the last two samples
	busy       bool
	nextStepAt time.Time // earliest start of the next step
}

// NewPacer returns a Pacer for a node. requests returns the total number of requests that the node
// has served.
func NewPacer(now func() time.Time, requests func() uint64) *Pacer {
	return &Pacer{now: now, requests: requests, sampledAt: now(), sampledRequests: requests()}
}

// pace blocks until the next step of feeding the replica on the node with the given tag is due, or
// ctx ends. It reports whether this node, the mentor's, is busy, in which case the step should send
// only a small batch. If client writes are waiting for that replica to catch up (see
// isNeededForWrites), pace returns false at once.
func (s *Set) pace(ctx context.Context, tag string) (paced bool) {
	for s.opts.Pacer != nil && !s.isNeededForWrites(tag) {
		pause, busy := s.opts.Pacer.reserve()
		if pause <= 0 || retry.Sleep(ctx, min(pause, busyWindow)) != nil {
			return busy
		}
	}
	return false
}

// reserve reserves the next step if it is due, and then returns a pause of zero or less. A positive
// pause is the time to wait before trying again. busy reports whether the node is serving clients;
// if it is not, every step is due.
func (p *Pacer) reserve() (pause time.Duration, busy bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	if since := now.Sub(p.sampledAt); since >= busyWindow {
		count := p.requests()
		// After a long gap between samples, a few requests suffice to count as busy. That errs in
		// favor of the clients.
		p.busy = count-p.sampledRequests >= busyRequests
		p.sampledAt, p.sampledRequests = now, count
	}
	if !p.busy {
		return 0, false
	}
	if pause = p.nextStepAt.Sub(now); pause <= 0 {
		p.nextStepAt = now.Add(pauseMin)
	}
	return pause, true
}

// spend postpones the next step in proportion to the time that a paced step took.
func (p *Pacer) spend(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if next := p.now().Add(min(took*pauseToWorkRatio, pauseMax)); next.After(p.nextStepAt) {
		p.nextStepAt = next
	}
}
