package storage

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// background runs what commits leave for later, in three goroutines, so that a slow sync holds up neither flushing nor
// the next journal. Each waits for its bell or its clock, and ends when quit is closed.
type background struct {
	quit    chan struct{} // nil when there are no goroutines
	stopped sync.Once
	running sync.WaitGroup

	// Bells: one place each, as one ring is as good as many.
	flushBell, syncBell, journalBell chan struct{}
	dueBell                          chan struct{} // of a flush that may be spread; flushBell is of one that is needed now
	hurryBell                        chan struct{} // ends the rest of a flush

	putOffAt atomic.Int64 // when it was last logged that something was put off, nanoseconds since 1970
}

// startBackground starts the goroutines, unless the caller flushes by hand.
func (e *Env) startBackground() {
	b := &e.background
	b.flushBell, b.syncBell, b.journalBell = make(chan struct{}, 1), make(chan struct{}, 1), make(chan struct{}, 1)
	b.dueBell, b.hurryBell = make(chan struct{}, 1), make(chan struct{}, 1)
	if e.opts.ManualFlush || e.opts.ReadOnly {
		return
	}
	b.quit = make(chan struct{})
	b.running.Go(e.runFlusher)
	b.running.Go(e.runSyncer)
	b.running.Go(e.runPreparer)
}

// stop ends the goroutines and waits for them.
func (b *background) stop() {
	if b.quit == nil {
		return
	}
	b.stopped.Do(func() { close(b.quit) })
	b.running.Wait()
}

func ring(bell chan struct{}) {
	select {
	case bell <- struct{}{}:
	default:
	}
}

// wakeAfterCommit rings for what the commit made due.
func (e *Env) wakeAfterCommit(snap *snapshot) {
	if e.flushIsDue(snap) {
		ring(e.background.dueBell)
	}
	if e.log.WantsNext() {
		ring(e.background.journalBell)
	}
}

func (e *Env) flushIsDue(snap *snapshot) bool {
	return snap.tableBytes > e.opts.FlushAboveBytes || snap.volume-e.flushed.Load().volume > e.opts.SyncAboveBytes/2
}

// runFlusher flushes when rung for, and when nothing was committed for FlushEvery.
func (e *Env) runFlusher() {
	clock := time.NewTicker(e.opts.FlushEvery)
	defer clock.Stop()
	var lastTx TxID
	for {
		spread := false
		select {
		case <-e.background.quit:
			return
		case <-e.background.flushBell:
		case <-e.background.dueBell:
			if spread = true; !e.flushIsDue(e.chain.current.Load()) {
				continue // it rang during the last flush, for what that has written
			}
		case <-clock.C:
			e.chain.reap()
			idle := e.chain.current.Load().tx == lastTx
			lastTx = e.chain.current.Load().tx
			if !idle {
				continue
			}
			e.pool.shrink()
		}
		e.flushInBackground(spread)
	}
}

func (e *Env) flushInBackground(spread bool) {
	if e.beWritable() != nil {
		return // who writes is told
	}
	if err := e.flushPaced(spread); err != nil {
		e.logUnlessFailed("flush", err)
		return
	}
	if e.flushed.Load().volume-e.synced.Load().volume > e.opts.SyncAboveBytes/2 || e.journalsShort.Load() {
		ring(e.background.syncBell)
	}
}

// runSyncer syncs when rung for, and every SyncEvery.
func (e *Env) runSyncer() {
	clock := time.NewTicker(e.opts.SyncEvery)
	defer clock.Stop()
	for {
		select {
		case <-e.background.quit:
			return
		case <-e.background.syncBell:
		case <-clock.C:
		}
		if !e.writable.Load() {
			continue
		}
		before := e.synced.Load()
		if err := e.sync(); err != nil {
			e.logUnlessFailed("sync", err)
		} else if e.journalsShort.Load() && e.synced.Load() != before { // else there is nothing to use again
			ring(e.background.journalBell)
		}
	}
}

// runPreparer makes the next journal.
func (e *Env) runPreparer() {
	for {
		select {
		case <-e.background.quit:
			return
		case <-e.background.journalBell:
		}
		if err := e.prepareJournal(); err != nil {
			e.logUnlessFailed("next journal", err)
		}
	}
}

// logUnlessFailed reports what will be tried again, now and then as long as that goes on; a failure was reported when it happened.
func (e *Env) logUnlessFailed(what string, err error) {
	now, last := e.opts.Now().UnixNano(), e.background.putOffAt.Load()
	if _, ok := errors.AsType[*FailedError](err); ok || last != 0 && now-last < int64(slowLogEvery) {
		return
	}
	e.background.putOffAt.Store(now)
	e.opts.Logger.Warn("background write put off", "what", what, "dir", e.opts.Dir, "kind", fault.Of(err).String(), "err", err)
}
