package index

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// Index is an open index: a storage environment with the entries, and a loop that keeps them up to
// date. It is safe for concurrent use.
type Index struct {
	set *Set
	// replaced only by a spec with the same contentKey, as when the priority changes
	spec       atomic.Pointer[spec]
	dir        string
	log        *slog.Logger
	program    *program
	env        *storage.Env
	totalCache *inverted.TotalCache // caches the number of entries per term in env
	tuner      *inverted.Tuner      // chooses the compounds in env
	createdAt  time.Time            // when the index was created

	openedAt  int64 // Unix nanoseconds
	openError error // the reason why env is nil

	workMemory, cacheMemory *memory.Account // see memory.go

	guard   *quarantine.Guard // nil in normal operation
	history *history
	pacer   *pacing.Pacer

	wakeCh  chan struct{} // capacity 1; signals that there may be work
	stop    context.CancelFunc
	stopped chan struct{} // closed when the loop has exited

	// The following fields are used only by the loop.

	sink             sink
	sinkPeakBytes    int64           // the largest batch since the sink was created
	account          *pacing.Account // nil without a loop
	meter            *pacing.Meter
	wantedBytes      int64 // what the next batch reserves before it starts
	keepsMemory      bool  // the next batch takes over the reservation of the last one
	cachedBytes      int64 // the part of cacheMemory that is for buffers
	plan             batchPlan
	mapCtx           mapContext
	mapWorkers       []*mapWorker // compiled when first needed
	bulk             bulkBuild
	batchLimit       pacing.ItemLimit
	tuningLimit      pacing.ItemLimit // for the steps of tuneCompounds
	tuningResumesAt  time.Time        // no such step runs earlier
	persistAt        time.Time        // when the deferred batches must be made durable; zero if there are none
	isPersistFailing bool             // the last attempt to do so has failed
	progress         *progress        // written with mu held, so other goroutines may read it under mu
	hasReferences    bool             // the maps have loaded other documents
	outputCleaned    bool             // no output documents of previous indexes remain; see removeLeftoverOutput
	// Raft index of the last indexed compare-exchange change, as committed to metaTree
	storedExchangeIndex uint64
	urgent              bool          // the index is counted in Set.urgentCount; see setUrgent
	backoff             time.Duration // the latest wait after a temporary error; 0 after a successful batch

	isReplacement atomic.Bool  // the index is waiting to replace the one with the same name
	pending       atomic.Bool  // the index is waiting for its turn in a rolling deployment
	probation     atomic.Int32 // see probation.go
	isAwaited     atomic.Bool  // a caller has waited for the index
	// every write wakes the loop: the maps read all collections, or load other documents
	wakeOnAnyWrite    atomic.Bool
	queriedAt         atomic.Int64 // Unix nanoseconds; 0 means never
	maxEntriesPerItem atomic.Int64 // the most entries that one item has produced
	// irrelevantExtensions is the cache of hasExtensionChangesAfter.
	irrelevantExtensions atomic.Pointer[etagRange]
	lastChange           atomic.Uint64 // the last snapshot with changed entries, possibly unpublished; see Index.etag
	etagSeed             uint64

	batchMu ctxsync.Mutex // held during a batch, so that Pause can wait for it; acquired before mu

	mu sync.Mutex // guards the following fields; held only briefly
	indexStatus
	statusChanged chan struct{} // closed and replaced whenever indexStatus changes
	// a batch has taken or is about to take a snapshot, and has not committed yet; see follower.go
	inBatch bool
}

// indexStatus is the state of an index as seen by waiters and by monitoring.
type indexStatus struct {
	// indexedEtag is an etag up to which all document changes are visible to readers.
	indexedEtag int64
	// indexedExchangeIndex is the corresponding Raft index for compare-exchange values.
	indexedExchangeIndex uint64
	initialBuildDone     bool // the index has caught up at least once
	builtAt              time.Time
	paused               bool
	err                  error // why the loop stopped permanently; nil while it runs and after a normal close
	closed               bool
	speed                mapRate
}

// Name returns the name in the index's definition.
func (x *Index) Name() string { return x.spec.Load().name() }

// InitialBuildDone reports whether the index has caught up with the documents at least once.
func (x *Index) InitialBuildDone() bool {
	status, _ := x.currentStatus()
	return status.initialBuildDone
}

// wake wakes the indexing loop.
func (x *Index) wake() { wakeUp(x.wakeCh) }

// wakeUp sends on a channel of capacity 1 without blocking, so multiple signals coalesce into one.
func wakeUp(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// currentStatus returns the status of the index, and a channel that is closed when the status
// changes.
func (x *Index) currentStatus() (indexStatus, <-chan struct{}) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.indexStatus, x.statusChanged
}

// updateStatus calls fn to modify the status and wakes all waiters.
func (x *Index) updateStatus(fn func(*indexStatus)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	fn(&x.indexStatus)
	close(x.statusChanged)
	x.statusChanged = make(chan struct{})
}

// publishEvent publishes a change notification for the index.
func (x *Index) publishEvent(event changes.EventType) { x.set.publishEvent(event, x.Name()) }

// run is the indexing loop. It indexes changes batch by batch and sleeps when there are none. It
// exits when ctx is canceled; after a permanent error, it runs no more batches.
func (x *Index) run(ctx context.Context) {
	defer close(x.stopped)
	defer x.setUrgent(false)
	x.account = x.set.budget.NewAccount()
	defer x.account.Close()
	defer x.tuner.DropColumns()
	for ctx.Err() == nil {
		x.yieldToScans(ctx)
		x.waitForMemory(ctx)
		x.pacer.BeginBatch()
		more, err := x.runBatch(ctx)
		x.pacer.EndBatch()
		x.account.ReleaseSlot()
		if err == nil {
			err = x.persistIfDue()
		}
		if !x.keepsMemory || err != nil {
			x.meter.Release()
		}
		if err == nil && !x.isPersistFailing {
			x.backoff = 0
		} else if err != nil && ctx.Err() == nil {
			more = x.handleLoopError(ctx, err)
		}
		if x.setUrgent(more); more {
			x.throttle(ctx)
		} else if !x.waitForWork(ctx) {
			return
		}
	}
}

// setUrgent records whether this is a high-priority index with more work to do. While any such
// index exists, normal-priority indexes are throttled.
func (x *Index) setUrgent(more bool) {
	more = more && x.spec.Load().priority() == PriorityHigh
	if more == x.urgent {
		return
	}
	if x.urgent = more; more {
		x.set.urgentCount.Add(1)
	} else {
		x.set.urgentCount.Add(-1)
	}
}

// throttle pauses between two batches for the maximum duration of a batch, to leave the machine to
// others. It pauses a low-priority index always, and a normal-priority index while a high-priority
// index has work.
func (x *Index) throttle(ctx context.Context) {
	if x.isThrottled() {
		_ = retry.Sleep(ctx, batchTimeMax)
	}
}

func (x *Index) isThrottled() bool {
	p := x.spec.Load().priority()
	return p == PriorityLow || p == PriorityNormal && x.set.urgentCount.Load() > 0
}

// waitForWork blocks until the loop is woken and the pacer allows another batch. It returns false
// if ctx is canceled.
func (x *Index) waitForWork(ctx context.Context) bool {
	x.pacer.Wait(ctx)
	select {
	case <-x.wakeCh:
		x.account.WaitForTurn(ctx, x.pacer)
		return true
	case <-x.idleTimer():
		if err := x.releaseBuffers(); err != nil {
			x.handleLoopError(ctx, err)
		}
		return true
	case <-x.persistTimer():
		return true
	case <-ctx.Done():
		return false
	}
}

// runBatch runs one batch, unless the index is paused, pending, disabled or has failed. It reports
// whether more work is already waiting.
func (x *Index) runBatch(ctx context.Context) (more bool, err error) {
	x.batchMu.Lock()
	defer x.batchMu.Unlock()
	if status, _ := x.currentStatus(); status.paused || x.pending.Load() || status.err != nil || x.spec.Load().disabled() {
		return false, nil
	}
	x.setInBatch(true)
	defer x.setInBatch(false)
	b := x.newBatch()
	more, err = b.run(ctx)
	if b.committed {
		x.guard.Done()
	} else {
		x.guard.Pause()
	}
	if !b.committed && x.planRetry(b, err) {
		return true, x.releaseBuffers()
	}
	if err == nil {
		x.plan = batchPlan{}
	}
	if b.committed || more || err != nil {
		x.history.add(b.finalStats(err))
	}
	if b.committed && x.spec.Load().priority() != PriorityHigh && !x.isReplacement.Load() {
		x.pacer.RecordCommit(b.itemCount, len(x.set.list.Load().all))
		if !b.isDeferred {
			x.pacer.RecordDiskWait(b.itemCount, b.timer.steps[StepCommit])
		}
	}
	if err != nil {
		return false, err
	}
	if !b.full { // Catching up is more urgent, and would soon outdate the columns again.
		if err := x.env.View(func(tx *storage.ReadTx) error { return x.tuner.TuneColumns(ctx, tx) }); err != nil {
			return false, err
		}
	}
	if err := x.tuneCompounds(); err != nil {
		return false, err
	}
	return more || b.full, x.limitMemory(b)
}
