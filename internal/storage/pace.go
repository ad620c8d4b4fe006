package storage

import "time"

// A flush at full speed competes with commits for the disk and a CPU, so writers queue up for as
// long as it lasts. A background flush therefore pauses between its writes, like a spread
// checkpoint in PostgreSQL. It is paced to finish by the time that new changes amount to a quarter
// of the threshold that triggered it.

// A pacer spreads the writes of one flush over time.
type pacer struct {
	env                          *Env
	totalBytes                   int64  // upper bound on the bytes that the flush writes
	startInUseBytes, startOffset int64  // page version memory and journal offset when the flush started
	lastSnapshot                 uint64 // number of the newest snapshot at the previous check
	totalPause                   time.Duration
}

func (e *Env) newPacer(snap *snapshot) *pacer {
	return &pacer{env: e, totalBytes: snap.tableBytes, startInUseBytes: e.pool.inUseBytes.Load(), startOffset: snap.journalOffset, lastSnapshot: snap.number}
}

// pause waits for as long as the flush, having written the given number of bytes, is ahead of
// schedule, commits keep arriving, and no goroutine is waiting for the flush. A nil pacer never
// waits.
func (p *pacer) pause(written int64) {
	for p != nil && p.mayPause(written) {
		timer := time.NewTimer(flushPauseStep)
		select {
		case <-timer.C:
		case <-p.env.background.skipPauseCh:
		case <-p.env.background.quit:
		}
		timer.Stop()
		p.totalPause += flushPauseStep
	}
}

// mayPause implements the conditions of pause. By now, the flush should have written targetFraction
// of its bytes. That is the largest fraction used of any of three budgets: new page versions, new
// log bytes, and time spent pausing.
func (p *pacer) mayPause(written int64) bool {
	e := p.env
	current := e.chain.current.Load()
	if current == nil || current.number == p.lastSnapshot || e.flushWaiters.Load() > 0 || len(e.background.flushCh) > 0 || e.UnderMemoryPressure() {
		return false
	}
	p.lastSnapshot = current.number
	targetFraction := max(
		float64(e.pool.inUseBytes.Load()-p.startInUseBytes)/float64(e.flushAboveBytes()/flushGrowthDivisor+1),
		float64(current.journalOffset-p.startOffset)/float64(e.syncAboveBytes()/2/flushGrowthDivisor+1),
		float64(p.totalPause)/float64(flushPauseMax),
	)
	return float64(written) > targetFraction*float64(p.totalBytes)
}

// lockFlush acquires flushMu. If a paced flush is running, it makes that flush continue without
// pauses.
func (e *Env) lockFlush() {
	if e.flushMu.TryLock() {
		return
	}
	e.flushWaiters.Add(1)
	notify(e.background.skipPauseCh)
	e.flushMu.Lock()
	e.flushWaiters.Add(-1)
}
