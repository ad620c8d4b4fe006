package script

import (
	"context"
	"sync/atomic"
	"time"
)

// startTimer starts the timer that interrupts the run soon after its time limit. The caller must
// call stop when the run ends.
//
// A run can stall through no fault of its script, because the process is paused or a read waits for
// the disk. Stopping it would leave a document out of an index or a subscription. So the timer
// counts the limit in two halves, and starts the second one only when the run makes progress. One
// stall in the first half thus uses at most that half. An urgent run gets no such allowance, because
// others are waiting for it.
func (rn *run) startTimer() (stop func()) {
	secondHalf := rn.limits.Time / 2
	if rn.in.Urgent {
		secondHalf = 0
	}
	done := make(chan struct{})
	ended := make(chan struct{})
	timer := time.AfterFunc(rn.limits.Time-secondHalf, func() {
		defer close(ended)
		if secondHalf > 0 {
			rn.waitAfterProgress(secondHalf, done)
		}
		rn.interruptUntil(done)
	})
	// A few slow steps can delay the next check of the context until the time limit. If that limit
	// is long, cancellation fires the timer early. Other runs avoid the cost of watching the context.
	stopWatching := func() bool { return false }
	if rn.limits.Time > timeDefault {
		stopWatching = context.AfterFunc(rn.ctx, func() {
			if timer.Stop() {
				timer.Reset(0)
			}
		})
	}
	return func() {
		stopWatching()
		if timer.Stop() {
			return
		}
		close(done)
		<-ended
	}
}

// waitAfterProgress waits until the run makes progress, and then for d. It returns early if done is
// closed or the run is canceled.
func (rn *run) waitAfterProgress(d time.Duration, done <-chan struct{}) {
	wait := func(d time.Duration) bool {
		select {
		case <-time.After(d):
			return true
		case <-done:
		case <-rn.ctx.Done():
		}
		return false
	}
	for before := rn.progress(); rn.progress() == before; {
		if !wait(interruptInterval) {
			return
		}
	}
	wait(d)
}

// runProgress is a value that changes while a script runs. The step counter alone would not do,
// because matching a regular expression and printing a value leave it unchanged.
type runProgress struct {
	stepCounter int32
	timeChecks  int64
}

func (rn *run) progress() runProgress {
	return runProgress{stepCounter: atomic.LoadInt32(rn.runtime.stepCounter()), timeChecks: rn.timeChecks.Load()}
}

// interruptUntil marks the run as timed out, and interrupts it until done is closed.
//
// The engine checks the limits when its step counter reaches zero, so interruptUntil zeroes the
// counter. It does so repeatedly, because a concurrent write by the engine may overwrite the zero.
// The counter is the only word of the engine's memory that two goroutines use.
func (rn *run) interruptUntil(done <-chan struct{}) {
	rn.timedOut.Store(true)
	tick := time.NewTicker(interruptInterval)
	defer tick.Stop()
	for {
		atomic.StoreInt32(rn.runtime.stepCounter(), 0)
		select {
		case <-done:
			return
		case <-tick.C:
		}
	}
}

// hasTimedOut reports whether the run has exceeded its time limit. Each call counts as progress.
func (rn *run) hasTimedOut() bool {
	rn.timeChecks.Add(1)
	return rn.timedOut.Load()
}
