package storage

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// background holds the state of the goroutines that flush, sync and prepare journals. There are
// three so that a slow sync delays neither flushes nor the next journal. Each waits for a
// notification or a timer, and exits when quit is closed.
type background struct {
	quit    chan struct{} // nil if the goroutines were not started
	stopped sync.Once
	running sync.WaitGroup

	// Notification channels. Each has a capacity of one, so repeated notifications coalesce.
	flushBell, syncBell, journalBell chan struct{}
	dueBell                          chan struct{} // requests a paced flush; flushCh requests an immediate one
	hurryBell                        chan struct{} // interrupts the pause of a paced flush

	putOffAt atomic.Int64 // time of the last warnDeferred message, in Unix nanoseconds
}

// startBackground starts the goroutines, unless Options.ManualFlush or Options.ReadOnly is set.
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

// stop stops the goroutines and waits for them to exit.
func (b *background) stop() {
	if b.quit == nil {
		return
	}
	b.stopped.Do(func() { close(b.quit) })
	b.running.Wait()
}

// notify sends on ch without blocking.
func ring(bell chan struct{}) {
	select {
	case bell <- struct{}{}:
	default:
	}
}

// wakeAfterCommit wakes the flusher and the journal preparer if the commit of snap has left work
// for them.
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

// runFlusher flushes when notified, and after FlushEvery has passed without a commit.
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
				continue // stale notification, sent during the previous flush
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
		return // the next writer gets the error
	}
	if err := e.flushPaced(spread); err != nil {
		e.logUnlessFailed("flush", err)
		return
	}
	if e.flushed.Load().volume-e.synced.Load().volume > e.opts.SyncAboveBytes/2 || e.journalsShort.Load() {
		ring(e.background.syncBell)
	}
}

// runSyncer syncs when notified, and every SyncEvery.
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
		} else if e.journalsShort.Load() && e.synced.Load() != before { // otherwise no journal was freed for reuse
			ring(e.background.journalBell)
		}
	}
}

// runPreparer prepares the next journal file when notified.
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

// warnDeferred logs a background error that will be retried, at most once per slowLogEvery. It
// ignores a *FailedError, which Env.fail has already logged.
func (e *Env) logUnlessFailed(what string, err error) {
	now, last := e.opts.Now().UnixNano(), e.background.putOffAt.Load()
	if _, ok := errors.AsType[*FailedError](err); ok || last != 0 && now-last < int64(slowLogEvery) {
		return
	}
	e.background.putOffAt.Store(now)
	e.opts.Logger.Warn("background write failed and will be retried", "what", what, "dir", e.opts.Dir, "kind", fault.Of(err).String(), "err", err)
}
