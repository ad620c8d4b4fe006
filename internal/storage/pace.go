package storage

import "time"

// A flush that writes as fast as it can takes the disk and a processor from the commits, whose callers then queue up for as long as it lasts. So a flush in the
// background rests between its writes, as a spread checkpoint of PostgreSQL does: it is done by the time that a quarter as much again has been changed.

// pacer spreads one flush.
type pacer struct {
	env          *Env
	bytes        int64 // that the flush has to write, at most
	held, volume int64 // at its beginning
	tx           TxID  // the newest commit at the last look
	rested       time.Duration
}

func (e *Env) newPacer(of *snapshot) *pacer {
	return &pacer{env: e, bytes: of.tableBytes, held: e.pool.heldBytes.Load(), volume: of.volume, tx: of.tx}
}

// rest waits while the flush is ahead of its schedule with so many bytes written, commits come, and nobody waits for it. A nil pacer never waits.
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

// takeFlushTurn waits for the flush that is under way, which rests no more from now on.
func (e *Env) takeFlushTurn() {
	if e.flushTurn.TryLock() {
		return
	}
	e.flushWanted.Add(1)
	ring(e.background.hurryBell)
	e.flushTurn.Lock()
	e.flushWanted.Add(-1)
}
