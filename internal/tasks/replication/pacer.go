package replication

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
)

// Pacer slows the feeding of replicas while their mentor's node has clients. All databases of a node share one, as they share processor and disk. A nil Pacer never waits.
// Its methods may be called by any number of goroutines.
type Pacer struct {
	now      func() time.Time
	requests func() uint64

	mu      sync.Mutex // guards what follows
	sampled time.Time
	count   uint64 // of requests then
	busy    bool
	next    time.Time // no step begins before
}

// NewPacer returns a pacer for a node that counts the requests that it has served.
func NewPacer(now func() time.Time, requests func() uint64) *Pacer {
	return &Pacer{now: now, requests: requests, sampled: now(), count: requests()}
}

// pace returns when the next step of feeding the replica on a node is due or ctx has ended, and
// reports whether the step should be small. A replica that writes depend on is never paced.
func (s *Set) pace(ctx context.Context, tag string) (paced bool) {
	for s.o.Pacer != nil && !s.isNeeded(tag) {
		pause, busy := s.o.Pacer.reserve()
		if pause <= 0 || retry.Sleep(ctx, min(pause, loadWindow)) != nil {
			return busy
		}
	}
	return false
}

// reserve takes the next step, or says how long that has to wait.
func (p *Pacer) reserve() (pause time.Duration, busy bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	if since := now.Sub(p.sampled); since >= loadWindow {
		count := p.requests()
		p.busy = count-p.count >= busyRequests // after a long time without a sample, this errs on the side of the clients
		p.sampled, p.count = now, count
	}
	if !p.busy {
		return 0, false
	}
	if pause = p.next.Sub(now); pause <= 0 {
		p.next = now.Add(pauseMin)
	}
	return pause, true
}

// spend makes up for the time that a paced step has taken.
func (p *Pacer) spend(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if next := p.now().Add(min(took*pausePerWork, pauseMax)); next.After(p.next) {
		p.next = next
	}
}
