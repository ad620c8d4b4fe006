package storage

import "time"

// A flush at full speed competes with commits for the disk and a CPU, so writers queue up for as
// long as it lasts. A background flush therefore pauses between its writes, like a spread
// checkpoint in PostgreSQL. It is paced to finish by the time that new changes amount to a quarter
// of the threshold that triggered it.

// A pacer spreads the writes of one flush over time.
type pacer struct {
	env          *Env
	bytes        int64 // upper bound on the bytes that the flush writes
	held, volume int64 // page version memory and journal offset when the flush started
	tx           TxID  // the newest commit at the previous check
	rested       time.Duration
}

func (e *Env) newPacer(of *snapshot) *pacer {
	return &pacer{env: e, bytes: of.tableBytes, held: e.pool.heldBytes.Load(), volume: of.volume, tx: of.tx}
}

// pause waits for as long as the flush, having written the given number of bytes, is ahead of
// schedule, commits keep arriving, and no goroutine is waiting for the flush. A nil pacer never
// waits.
func (p *pacer) rest(written int64) {
	for p != nil && p.mayRest(written) {
		timer := time.NewTimer(flushRestStep)
		select {
		case <-timer.C:
		case <-p.env.background.hurryBell:
		case <-p.env.background.quit:
		}
		timer.Stop()
		p.rested += flushRestStep
	}
}

func (p *pacer) mayRest(written int64) bool {
	e := p.env
	now := e.chain.current.Load()
	if now == nil || now.tx == p.tx || e.flushWanted.Load() > 0 || len(e.background.flushBell) > 0 || e.MemoryIsTight() {
		return false
	}
	p.tx = now.tx
	due := max(
		float64(e.pool.heldBytes.Load()-p.held)/float64(e.opts.FlushAboveBytes/flushGrowthPart+1),
		float64(now.volume-p.volume)/float64(e.opts.SyncAboveBytes/2/flushGrowthPart+1),
		float64(p.rested)/float64(flushRestMax),
	)
	return float64(written) > due*float64(p.bytes)
}

// lockFlush acquires flushMu. If a paced flush is running, it makes that flush continue without
// pauses.
func (e *Env) takeFlushTurn() {
	if e.flushTurn.TryLock() {
		return
	}
	e.flushWanted.Add(1)
	ring(e.background.hurryBell)
	e.flushTurn.Lock()
	e.flushWanted.Add(-1)
}
