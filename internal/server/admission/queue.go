package admission

import (
	"container/list"
	"context"
	"time"
)

// A queue holds the requests that wait for the processors or for one Resource, in order of arrival.
// The first few, one for each processor, are at its front: they are awake, and check whether they
// may start. The others sleep until a place at the front is free. Controller.mu guards all fields.
type queue struct {
	front   int       // number of requests at the front
	waiters list.List // of *waiter; empty unless the front is full
	limit   queueLimit
}

type waiter struct {
	arrivedAt time.Time
	ready     chan struct{} // closed when the request moves to the front
}

// oldestWait returns how long the first waiter has waited, or 0 if there is none.
func (q *queue) oldestWait(now time.Time) time.Duration {
	if first := q.waiters.Front(); first != nil {
		return now.Sub(first.Value.(*waiter).arrivedAt)
	}
	return 0
}

// A queueLimit distinguishes overload from a burst and from a fixed number of busy clients.
//
// All three make a queue long and slow, but only overload makes it grow without end. A queue may
// therefore grow freely until it is slow, and by a quarter after that. If it needs more, the node
// is overloaded. A long queue would then only add latency and delay the recovery, so the limit
// drops to the burst size until the refusals end.
type queueLimit struct {
	length    int // the limit while the queue is slow
	refusedAt time.Time
}

// allows reports whether a queue with the given length and oldest wait may grow beyond the burst
// size.
func (l *queueLimit) allows(now time.Time, length int, oldestWait time.Duration) bool {
	switch {
	case now.Sub(l.refusedAt) < overloadHold:
		l.length = 0
	case oldestWait < slowWait:
		l.length = max(l.length, length+length/4+1)
	}
	return length < l.length
}

// enter waits until the caller is at the front of the queue for r; nil selects the queue for the
// processors. Unless enter fails, the caller must call leave.
func (c *Controller) enter(ctx context.Context, r Resource) error {
	element, err := c.enqueue(r)
	if element == nil {
		return err
	}
	w := element.Value.(*waiter)
	select {
	case <-w.ready:
		return nil
	case <-ctx.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-w.ready: // The caller has reached the front in the meantime, and must free its place.
		c.leaveLocked(r)
	default:
		c.queues[r].waiters.Remove(element)
		c.stats.Queued--
	}
	return ctx.Err()
}

// enqueue adds the caller to the queue for r. It returns the caller's element of queue.waiters, or
// nil if the caller is at the front already or is refused.
func (c *Controller) enqueue(r Resource) (*list.Element, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	q := c.queues[r]
	if q == nil {
		q = new(queue)
		c.queues[r] = q
		c.resourceQueues.Add(1)
	}
	if r == nil && q.front == 0 {
		c.saturatedAt.Store(c.clock() + int64(timeSlice))
	}
	if q.front < c.options.Processors {
		q.front++
		return nil, nil
	}
	now := time.Now()
	length := q.waiters.Len()
	if r == nil && length >= min(c.options.Burst, longQueueMin) {
		c.backloggedUntil.Store(c.clock() + int64(overloadHold))
	}
	fits := q.limit.allows(now, length, q.oldestWait(now)) || length < c.options.Burst
	if !fits || c.stats.Queued >= c.queuedMax {
		q.limit.refusedAt = now
		c.stats.Refused++
		return nil, &OverloadError{}
	}
	c.stats.Queued++
	return q.waiters.PushBack(&waiter{arrivedAt: now, ready: make(chan struct{})}), nil
}

// leave passes the caller's place at the front of the queue for r to the next request.
func (c *Controller) leave(r Resource) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaveLocked(r)
}

func (c *Controller) leaveLocked(r Resource) {
	q := c.queues[r]
	if first := q.waiters.Front(); first != nil {
		close(q.waiters.Remove(first).(*waiter).ready)
		c.stats.Queued--
		return
	}
	q.front--
	switch {
	case q.front > 0:
	case r == nil:
		q.limit = queueLimit{}
		c.saturatedAt.Store(0)
	default:
		delete(c.queues, r)
		c.resourceQueues.Add(-1)
	}
}

// hasQueue reports whether any request waits for r.
func (c *Controller) hasQueue(r Resource) bool {
	if c.resourceQueues.Load() == 0 {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.queues[r] != nil
}
