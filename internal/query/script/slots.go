package script

import (
	"context"
	"time"
)

// acquire waits until the run may use a runtime. That right is a slot: a token in e.urgentSlots for
// an urgent run, and in e.slots for any other. A background run first needs a token in
// e.backgroundSlots as well. If acquire returns nil, the caller must call release.
func (e *Engine) acquire(ctx context.Context, in *Input) error {
	switch {
	case in.Urgent:
		return acquireSlot(ctx, e.urgentSlots)
	case !in.Background:
		e.waiting.Add(1)
		defer e.waiting.Add(-1)
		return acquireSlot(ctx, e.slots)
	}
	if err := acquireSlot(ctx, e.backgroundSlots); err != nil {
		return err
	}
	err := e.acquireLowPriority(ctx)
	if err != nil {
		<-e.backgroundSlots
	}
	return err
}

// Congested reports whether many runs that clients have requested are waiting for a runtime.
func (e *Engine) Congested() bool { return e.waiting.Load() >= congestedRuns }

func acquireSlot(ctx context.Context, slots chan<- struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// acquireLowPriority takes a slot only when no other run is waiting for one. It tries only
// non-blocking sends, which fail while other runs wait, because a channel gives freed space to
// blocked senders first. After backgroundYieldMax it queues like any other run, so that background
// work makes progress on a busy server.
func (e *Engine) acquireLowPriority(ctx context.Context) error {
	var deadline <-chan time.Time
	for {
		select {
		case e.slots <- struct{}{}:
			return nil
		default:
		}
		if deadline == nil {
			deadline = time.After(backgroundYieldMax)
		}
		select {
		case <-e.slotFreed:
		case <-deadline:
			return acquireSlot(ctx, e.slots)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// release returns the tokens that acquire took for in. If that frees a slot in e.slots, it wakes a
// background run that may be waiting for one.
func (e *Engine) release(in *Input) {
	if in.Urgent {
		<-e.urgentSlots
		return
	}
	<-e.slots
	if in.Background {
		<-e.backgroundSlots
	}
	if len(e.backgroundSlots) > 0 {
		select {
		case e.slotFreed <- struct{}{}:
		default: // Every background run already has a pending wake-up.
		}
	}
}
