package subscription

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// dispatcher carries out the decisions of a run's queue. It runs in a single goroutine.
type dispatcher struct {
	*run
	source
	retrySync
	cursor *feed.Cursor
	route  *route // nil if the query has no prefilter
	queue  *queue
	saver  *saver
	// term is this node's term as the task's owner. Batch IDs begin with it, so that they differ
	// between owners.
	term uint64

	positionDirty bool      // the cursor may have advanced since its position was last passed to the task
	advancedAt    time.Time // when the dispatcher last passed the position to the task; monotonic
	// pause is how long the pacer requires the dispatcher to sleep, after a read without a match.
	pause time.Duration
	// refusedBytes is the size of the document for which the last batch had no memory, or 0.
	refusedBytes int64
}

// dispatch serves the workers of r until ctx is canceled or an error occurs.
func (r *run) dispatch(ctx context.Context) error {
	select {
	case <-r.wake: // the first worker has connected
	case <-ctx.Done():
		return nil
	}
	d, err := r.newDispatcher(ctx)
	if err != nil {
		return err
	}
	defer d.cursor.Close()
	d.route = r.hub.routers.openRoute(r.hub.opts.DB, d.feedSource(), d.matcher.Prefilter())
	defer r.hub.routers.closeRoute(d.route)
	ctx, stop := context.WithCancelCause(ctx)
	var saving sync.WaitGroup
	saving.Go(func() { stop(d.saver.loop(ctx)) })
	for ctx.Err() == nil {
		if err := d.step(ctx); err != nil {
			stop(err)
		}
	}
	stop(nil)
	saving.Wait()
	// Pass the position to the task once more, to speed up a planned move of the task. A position
	// has a change vector, and lists individually the handled versions that this vector does not
	// cover yet (see package feed). The previous position may still list the last handled rows, and
	// the next owner would have to wait for those versions. By now the change vector covers them.
	// If this call fails, the previous position is just as safe.
	_ = d.saver.advance()
	return context.Cause(ctx)
}

func (r *run) newDispatcher(ctx context.Context) (*dispatcher, error) {
	opts := &r.hub.opts
	matcher, err := query.NewMatcher(r.def.Query, query.MatcherOptions{OrderBy: r.def.OrderBy})
	if err != nil {
		return nil, &InvalidError{Name: r.def.Name, Reason: err.Error()}
	}
	d := &dispatcher{run: r, options: r.def.SubscriptionOptions, matcher: matcher}
	d.guard = opts.DB.Guard("subscription " + r.def.Name)
	if d.term, err = r.task.Term(ctx); err != nil {
		return nil, fmt.Errorf("claim the subscription: %w", err)
	}
	r.awaitHandled(ctx, d.feedSource())
	d.cursor, err = feed.Open(opts.DB, d.feedSource(), r.task.Position(), opts.Replicas)
	if _, unreadable := errors.AsType[*feed.PositionError](err); unreadable {
		return nil, &InvalidError{Name: r.def.Name, Reason: err.Error()}
	}
	if err != nil {
		return nil, err
	}
	minDelay, maxDelay := r.def.Backoff()
	d.queue = newQueue(queueOptions{
		revisions: matcher.MatchesRevisions(), triesMax: r.def.Retries, retryAfter: minDelay, retryAfterMax: maxDelay,
		readAheadMax: readAheadMax, pauseThreshold: retriesPauseThreshold,
	})
	d.retrySync = retrySync{list: deadletter.List{DB: opts.DB, Task: r.def.ID}, hasUnloadedRetries: true}
	d.saver = &saver{run: r, cursor: d.cursor, wake: make(chan struct{}, 1)}
	return d, nil
}

// step applies the results of batches, and then serves the longest-waiting worker, or waits for an
// event.
func (d *dispatcher) step(ctx context.Context) error {
	settled, req := d.collect()
	if err := d.applyResults(ctx, settled); err != nil {
		return err
	}
	if d.positionDirty && time.Since(d.advancedAt) >= advanceInterval {
		if err := d.advance(); err != nil {
			return err
		}
	}
	if req.worker == nil {
		return d.wait(ctx, false)
	}
	del, progressed, err := d.fill(ctx, req)
	if del != nil {
		d.assign(del)
	}
	req.worker.endFill()
	if err := cmp.Or(err, d.flushEffects(ctx)); err != nil || del != nil {
		return err
	}
	if d.pause > 0 {
		return d.wait(ctx, false)
	}
	if progressed {
		return nil
	}
	if err := d.handleEmptyFill(req.worker); err != nil {
		return err
	}
	return d.wait(ctx, true)
}

// batchRequest is a worker's request for a batch.
type batchRequest struct {
	worker  *Worker // nil if no worker is waiting
	size    int
	workers int // number of workers that share the documents
	// mayPause is false if a waiting worker has to learn promptly that no documents are left.
	mayPause bool
}

// collect takes the settled deliveries, and returns the request of the longest-waiting worker.
func (d *dispatcher) collect() (settled []*delivery, req batchRequest) {
	d.hub.mu.Lock()
	defer d.hub.mu.Unlock()
	settled, d.settled = d.settled, nil
	if len(d.requesting) == 0 {
		return settled, req
	}
	w := d.requesting[0]
	req = batchRequest{worker: w, size: w.opts.MaxDocs, workers: len(d.workers)}
	req.mayPause = !slices.ContainsFunc(d.requesting, func(w *Worker) bool { return w.opts.CloseWhenNoDocsLeft })
	if w.isPaced() {
		req.size = min(req.size, w.batchSize)
	}
	return settled, req
}

// isPaced reports whether the size of the worker's batches adapts to its speed (see nextBatchSize).
// That is the case for connected workers with the strategy Concurrent: if the first of them took
// the whole backlog in one batch, several workers would be no faster than one.
func (w *Worker) isPaced() bool { return w.kind == kindConnected && w.opts.Strategy == Concurrent }

// applyResults passes the results of batches to the queue, and hands the acknowledged batches to
// the saver.
func (d *dispatcher) applyResults(ctx context.Context, settled []*delivery) error {
	now := d.hub.opts.Now()
	var acks []ackedBatch
	for _, del := range settled {
		handled := d.queue.settle(del.entries, del.result, now)
		if del.outcome == acknowledged {
			acks = append(acks, ackedBatch{delivery: del, handled: handled})
		}
	}
	d.queue.spillBlocked(now)
	if err := d.flushEffects(ctx); err != nil {
		return err
	}
	d.saver.add(acks)
	return nil
}

// flushEffects carries out the queue's effects. The database writes come first, because the
// position may pass a failed document only after its retry or dead letter has been stored.
func (d *dispatcher) flushEffects(ctx context.Context) error {
	pending := d.queue.takeEffects()
	if err := d.writeRecords(ctx, pending.writes); err != nil {
		return err
	}
	d.cursor.Done(pending.done...)
	d.cursor.Drop(pending.dropped...)
	d.positionDirty = d.positionDirty || len(pending.done)+len(pending.dropped) > 0
	return nil
}

// advance passes the cursor's position to the task, which saves it asynchronously.
func (d *dispatcher) advance() error {
	d.positionDirty, d.advancedAt = false, time.Now()
	return d.saver.advance()
}

// assign gives a batch its ID and hands it to its worker. If the worker has left in the meantime,
// the batch goes to a substitute, or returns to the queue.
func (d *dispatcher) assign(del *delivery) {
	w := del.worker
	del.batch.ID = fmt.Sprintf("%d-%d", d.term, d.hub.nextID.Add(1))
	b := del.batch
	d.hub.mu.Lock()
	defer d.hub.mu.Unlock()
	if w.err != nil {
		if w = d.substituteLocked(del); w == nil {
			del.memory.Close()
			del.outcome, d.settled = released, append(d.settled, del)
			return
		}
		del.worker = w
	}
	if i := slices.IndexFunc(b.Items, func(item Item) bool { return item.Exception != "" }); i >= 0 {
		d.recordErrorLocked(b.Items[i].ID, b.Items[i].Exception)
	}
	d.deliveries[b.ID], d.requesting, d.stallReason = del, removeWorker(d.requesting, w), ""
	w.delivery, w.isRequesting = del, false
	w.memory = del.memory
	notify(w.wake)
}

// handleEmptyFill is called when fill has found no documents for servedWorker. It updates
// stallReason, and ends a worker that has set CloseWhenNoDocsLeft. If that worker is polling, it is
// ended at once. Otherwise it is ended only if no document is unread, in flight or waiting for a
// retry.
func (d *dispatcher) handleEmptyFill(servedWorker *Worker) error {
	isDrained := d.queue.count == 0 && !d.hasUnloadedRetries && d.cursor.CaughtUp()
	// Advance first, so that the status shows the final position once the worker has ended.
	if isDrained && servedWorker.opts.CloseWhenNoDocsLeft && d.positionDirty {
		if err := d.advance(); err != nil {
			return err
		}
	}
	d.hub.mu.Lock()
	defer d.hub.mu.Unlock()
	if d.stallReason = ""; d.queue.isPaused() {
		d.stallReason = fmt.Sprintf("%d documents are waiting for a retry, so no new ones are read", len(d.queue.storedRetries))
	}
	// Only servedWorker may be ended now. Another worker may have made its request after the
	// snapshot was taken, and must not miss documents written in between. Such a worker is moved to
	// the front instead, so that the next call of fill is for it.
	i := slices.IndexFunc(d.requesting, func(w *Worker) bool {
		return w.opts.CloseWhenNoDocsLeft && (w.kind == kindPolling || isDrained && len(d.deliveries) == 0)
	})
	switch {
	case i < 0:
	case d.requesting[i] == servedWorker:
		servedWorker.endLocked(&ClosedError{Name: d.def.Name, Reason: "no documents are left", NoDocsLeft: true})
	default:
		d.requesting[0], d.requesting[i] = d.requesting[i], d.requesting[0]
		d.wakeDispatcher()
	}
	return nil
}

// wait blocks until there may be work. hasRequest means that a worker is waiting for a batch; only
// then does wait also watch the database for new rows and for changed records. It returns an error
// only if watching the feed fails.
func (d *dispatcher) wait(ctx context.Context, hasRequest bool) error {
	d.queue.shrink()
	watchesFeed := hasRequest && d.queue.mayRead()
	var routeReady <-chan struct{}
	// The position must pass unlisted rows too, but only once per advanceInterval. Until the next
	// advance is due, a timer takes the place of waking up for them.
	wakeOn := wakeOnAnyRow
	if time.Since(d.advancedAt) < advanceInterval {
		wakeOn = wakeOnListedRow
	}
	if watchesFeed && !d.needsAllRows() {
		routeReady = d.route.watch(d.queue.readTo, wakeOn)
	}
	if routeReady != nil {
		defer d.route.stopWatching()
	}
	var timeout <-chan time.Time
	if after, ok := d.nextWakeup(hasRequest, routeReady != nil && wakeOn == wakeOnListedRow); ok {
		timer := time.NewTimer(after)
		defer timer.Stop()
		timeout = timer.C
	}
	var recordWritten, sourceWritten <-chan struct{}
	if hasRequest {
		recordWritten = d.recordWritten
	}
	// Watch the source collection too: a delete makes a retry or dead letter obsolete, and the
	// cursor may not report deletes.
	if hasRequest && d.hasRecords {
		sourceWritten = d.sourceWritten
	}
	watchCtx, stop := context.WithCancel(ctx)
	defer stop()
	var watcher sync.WaitGroup
	err := context.Canceled
	if watchesFeed {
		watcher.Go(func() {
			defer stop()
			if routeReady != nil {
				err = d.cursor.AwaitSignal(watchCtx, routeReady)
			} else {
				err = d.cursor.Await(watchCtx)
			}
		})
	}
	select {
	case <-d.wake:
	case <-timeout:
	case <-recordWritten:
	case <-sourceWritten:
	case <-watchCtx.Done():
	}
	stop()
	watcher.Wait()
	d.pause = 0
	if errors.Is(err, context.Canceled) {
		return nil
	}
	d.positionDirty = true
	return err
}

// needsAllRows reports whether rows that do not match may affect the subscription, so that it must
// not use its route. Such a row supersedes a queued entry, a retry or a dead letter of its
// document.
func (d *dispatcher) needsAllRows() bool { return d.queue.count > 0 || d.hasRecords }

// nextWakeup returns how long the dispatcher may sleep. It returns false if there is no limit.
// ignoresRows means that rows which the position has to pass may arrive without waking it.
func (d *dispatcher) nextWakeup(hasRequest, ignoresRows bool) (time.Duration, bool) {
	var delays []time.Duration
	if d.pause > 0 {
		delays = append(delays, d.pause)
	}
	if d.positionDirty || ignoresRows {
		delays = append(delays, advanceInterval-time.Since(d.advancedAt))
	}
	if hasRequest {
		if due := d.queue.nextDue(d.snapshotAt); !due.IsZero() {
			delays = append(delays, due.Sub(d.hub.opts.Now()))
		}
		if d.needsRecheck || d.hasUnloadedRetries {
			delays = append(delays, recheckInterval)
		}
	}
	if len(delays) == 0 {
		return 0, false
	}
	return slices.Min(delays), true
}
