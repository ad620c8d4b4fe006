package subscription

import (
	"sync"
	"time"
)

// pacer limits the fixed costs of a database's subscriptions that have caught up. Such a
// subscription would otherwise handle each commit by itself, with a snapshot, a batch, an
// acknowledgement and a save for one document, and many of them would leave no CPU to the writers.
// A pause lets documents accumulate, so it reduces the number of batches but not the throughput.
//
// The pacer is a token bucket in the form of a virtual schedule: each operation moves the end of
// the schedule by its cost, and its subscription pauses until then. There is no pause while the
// bucket has tokens, while few subscriptions are busy, or for a subscription that has been quiet
// for pauseMax.
type pacer struct {
	processors int // the costs are divided among this number of processors

	mu          sync.Mutex // guards the fields below, and each pacerClient
	scheduleEnd time.Time  // monotonic
	// busy and busyBefore are the numbers of subscriptions that used the pacer in the window that
	// began at windowStart, and in the window before it.
	busy, busyBefore int
	windowStart      time.Time
}

// pacerClient is the state that a pacer keeps for one subscription.
type pacerClient struct {
	windowStart time.Time // the last window in which it was counted
	resumedAt   time.Time // the end of its last pause, which may have been empty
}

// reserve accounts for an operation of c at the time now, and returns how long c must pause.
func (p *pacer) reserve(c *pacerClient, cost time.Duration, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	var pause time.Duration
	if p.countBusyLocked(c, now) > unpacedSubscriptionsMax {
		backlog := max(p.scheduleEnd.Sub(now), -pacerBurst) + cost/time.Duration(p.processors)
		p.scheduleEnd = now.Add(min(backlog, pauseMax))
		// Pauses end at multiples of pauseStep, so that the saves after them share a Raft entry.
		pause = p.scheduleEnd.Truncate(pauseStep).Sub(now)
		pause = max(min(pause, c.resumedAt.Add(pauseMax).Truncate(pauseStep).Sub(now)), 0)
		pause = min(pause, pauseMax) // Truncate uses the wall clock, which may have been changed
	}
	c.resumedAt = now.Add(pause)
	return pause
}

// countBusyLocked counts c as busy, and returns the number of subscriptions that were busy
// recently.
func (p *pacer) countBusyLocked(c *pacerClient, now time.Time) int {
	if age := now.Sub(p.windowStart); age >= pauseMax {
		p.busyBefore = p.busy
		if age >= 2*pauseMax {
			p.busyBefore = 0
		}
		p.busy, p.windowStart = 0, now
	}
	if !c.windowStart.Equal(p.windowStart) {
		c.windowStart = p.windowStart
		p.busy++
	}
	return max(p.busy, p.busyBefore)
}
