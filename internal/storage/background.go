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
// notification or a timer, and exits when quit is closed or the environment is suspended.
type background struct {
	quit     chan struct{} // nil if the environment never has goroutines
	stopOnce sync.Once
	wg       sync.WaitGroup

	// Notification channels. Each has a capacity of one, so repeated notifications coalesce.
	// flushCh requests a flush at full speed.
	flushCh, syncCh, journalCh chan struct{}
	flushDueCh                 chan struct{} // requests a paced (slowed) flush; see pace.go
	skipPauseCh                chan struct{} // interrupts the pause of a paced flush

	lastWarning atomic.Int64 // time of the last warnWillRetry message, in Unix nanoseconds
}

// startBackground starts the goroutines, unless Options.ManualFlush or Options.ReadOnly is set. If
// recovery has left no work, the environment starts suspended instead.
func (e *Env) startBackground() {
	b := &e.background
	b.flushCh, b.syncCh, b.journalCh = make(chan struct{}, 1), make(chan struct{}, 1), make(chan struct{}, 1)
	b.flushDueCh, b.skipPauseCh = make(chan struct{}, 1), make(chan struct{}, 1)
	if e.opts.ManualFlush || e.opts.ReadOnly {
		return
	}
	b.quit = make(chan struct{})
	if !e.trySuspend() {
		e.startGoroutines()
	}
}

// startGoroutines starts the three goroutines. The ones from before a suspension may not have exited
// yet, which is harmless: they serve a notification like their successors.
func (e *Env) startGoroutines() {
	b := &e.background
	done := make(chan struct{})
	b.wg.Go(func() {
		defer close(done)
		e.runFlusher()
	})
	b.wg.Go(func() { e.runSyncer(done) })
	b.wg.Go(func() { e.runJournalPreparer(done) })
	e.watchdog.start()
}

func (b *background) stop() {
	if b.quit == nil {
		return
	}
	b.stopOnce.Do(func() { close(b.quit) })
	b.wg.Wait()
}

// notify sends on ch without blocking.
func notify(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// wakeAfterCommit wakes the flusher and the journal preparer if the commit of snap has left work
// for them.
func (e *Env) wakeAfterCommit(snap *snapshot) {
	if e.isFlushDue(snap) {
		notify(e.background.flushDueCh)
	}
	if e.log.NeedsPrepare() {
		notify(e.background.journalCh)
	}
}

// isFlushDue reports whether the unflushed pages of snap exceed Options.FlushAboveBytes, or the
// journal records since the last flush exceed half of Options.SyncAboveBytes.
func (e *Env) isFlushDue(snap *snapshot) bool {
	unflushedLogBytes := snap.journalOffset - e.flushed.Load().journalOffset
	return snap.tableBytes > e.flushAboveBytes() || unflushedLogBytes > e.syncAboveBytes()/2
}

// runFlusher flushes when notified, and after FlushEvery has passed without a commit. It
// returns when the environment is closed, or when it has suspended the environment.
func (e *Env) runFlusher() {
	ticker := time.NewTicker(e.opts.FlushEvery)
	defer ticker.Stop()
	defer e.countBuffers()
	var lastTx TxID
	var wasDeferred bool
	var idleFor time.Duration
	for {
		paced := false
		select {
		case <-e.background.quit:
			return
		case <-e.background.flushCh:
		case <-e.background.flushDueCh:
			if paced = true; !e.isFlushDue(e.chain.current.Load()) {
				continue // stale notification, sent during the previous flush
			}
		case <-ticker.C:
			e.chain.reap()
			current := e.chain.current.Load()
			idle := current.tx == lastTx && !wasDeferred // Deferred commits share one ID.
			lastTx, wasDeferred = current.tx, current.deferred != nil
			if !idle {
				idleFor = 0
				continue
			}
			idleFor += e.opts.FlushEvery
			if idleFor >= e.opts.SyncEvery/suspendDivisor && e.advanceSuspension() {
				return
			}
			e.pool.shrink()
		}
		e.flushInBackground(paced)
		e.ReleaseBuffersIfScarce()
	}
}

// advanceSuspension takes the next step toward suspending an idle environment, and reports
// whether it is now suspended. The first step is a sync, which the syncer runs so that it cannot
// delay a flush.
func (e *Env) advanceSuspension() bool {
	if e.flushed.Load().tx != e.synced.Load().tx {
		notify(e.background.syncCh)
		return false
	}
	if e.flushMu.TryLock() {
		e.data.sealed, e.data.runs = nil, nil
		e.flushMu.Unlock()
	}
	return e.trySuspend()
}

func (e *Env) flushInBackground(paced bool) {
	if e.ensureWritable() != nil {
		return // the next writer gets the error
	}
	if err := e.flushPaced(paced); err != nil {
		e.warnWillRetry("flush", err)
		return
	}
	if e.flushed.Load().journalOffset-e.synced.Load().journalOffset > e.syncAboveBytes()/2 || e.journalSpaceLow.Load() {
		notify(e.background.syncCh)
	}
}

// runSyncer syncs when notified, and every SyncEvery, until done is closed.
func (e *Env) runSyncer(done <-chan struct{}) {
	ticker := time.NewTicker(e.opts.SyncEvery)
	defer ticker.Stop()
	for {
		select {
		case <-done:
			return
		case <-e.background.syncCh:
		case <-ticker.C:
		}
		if !e.writable.Load() {
			continue
		}
		before := e.synced.Load()
		if err := e.sync(); err != nil {
			e.warnWillRetry("sync", err)
		} else if e.journalSpaceLow.Load() && e.synced.Load() != before {
			// Retry preparing a journal only now, when a sync has freed journals for reuse.
			notify(e.background.journalCh)
		}
	}
}

// runJournalPreparer prepares the next journal file when notified, until done is closed.
func (e *Env) runJournalPreparer(done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case <-e.background.journalCh:
		}
		if err := e.prepareJournal(); err != nil {
			e.warnWillRetry("next journal", err)
		}
	}
}

// warnWillRetry logs a background error that will be retried, at most once per slowLogInterval. It
// ignores a *FailedError, which Env.fail has already logged.
func (e *Env) warnWillRetry(operation string, err error) {
	now, last := e.opts.Now().UnixNano(), e.background.lastWarning.Load()
	if _, ok := errors.AsType[*FailedError](err); ok || last != 0 && now-last < int64(slowLogInterval) {
		return
	}
	e.background.lastWarning.Store(now)
	e.opts.Logger.Warn("background write failed and will be retried", "what", operation, "dir", e.opts.Dir,
		"kind", fault.Of(err).String(), "err", err)
}
