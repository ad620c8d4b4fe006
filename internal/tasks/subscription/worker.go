package subscription

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// workerKind says how a worker was created, which determines its visibility timeout and lifetime.
type workerKind int

const (
	kindConnected workerKind = iota // created by Hub.Connect
	kindPolling                     // created by Hub.Poll; ends after its single batch
	kindWebhook                     // the subscription's webhook
)

// Worker is one consumer of a subscription. Only one goroutine at a time may call Next; the other
// methods are safe for concurrent use.
type Worker struct {
	run         *run
	opts        WorkerOptions
	kind        workerKind
	connectedAt time.Time
	// accepted is closed when the worker is accepted, and so is no longer on standby.
	accepted chan struct{}
	done     chan struct{} // closed when err is set
	wake     chan struct{} // signals that w.delivery has changed; capacity 1

	// The fields below are guarded by Hub.mu.
	err               error
	takeOverTimer     *time.Timer       // ends the previous worker after takeOverWait
	isRequesting      bool              // the worker is in run.requesting
	delivery          *delivery         // the current batch, until it is confirmed or returned to the queue
	fillEnded         chan struct{}     // not nil while a batch is being filled for a polling worker
	lastBatchTimedOut bool              // the last batch timed out, and the worker has not asked for another since
	memory            *feed.BatchMemory // of the last batch; may be nil or closed
	spareBuffer       []byte            // buffer of an acknowledged batch, recycled by the next call of Next
	batchSize         int               // size of the next batch; used only if isPaced
	// delivered is the number of documents that the worker has handled in confirmed batches.
	delivered     int64
	reportedError string // the last error passed to Report
}

// ID returns the worker's ID, which was generated if its options had none.
func (w *Worker) ID() string { return w.opts.ID }

// Done returns a channel that is closed when the worker has ended.
func (w *Worker) Done() <-chan struct{} { return w.done }

// Err returns the reason why the worker has ended, as one of the errors of Hub.Connect. It returns
// nil until then.
func (w *Worker) Err() error {
	w.run.hub.mu.Lock()
	defer w.run.hub.mu.Unlock()
	return w.err
}

// Next returns the next batch, which is never empty. It blocks until there are documents and the
// previous batch has been confirmed or has timed out. Before it returns a batch, it checks that
// this node still owns the subscription's task (see Worker.Confirm).
//
// If it returns ctx.Err(), nothing is lost, and it may be called again. Any other error means that
// the worker has ended, and is the same as the result of Worker.Err.
func (w *Worker) Next(ctx context.Context) (*Batch, error) {
	for {
		d, err := w.requestBatch()
		if err != nil {
			return nil, err
		}
		if d != nil {
			if err := w.Confirm(ctx); err != nil {
				return nil, err
			}
			if w.run.markSent(d) {
				return d.batch, nil
			}
			continue
		}
		select {
		case <-w.wake:
		case <-w.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// requestBatch returns the worker's batch if one is ready to be sent. If the worker has no batch at
// all, it requests one from the dispatcher, and returns nil. The call shows that the worker is
// alive and has finished with its previous batch, so it also clears w.lastBatchTimedOut and
// recycles that batch's buffer.
func (w *Worker) requestBatch() (*delivery, error) {
	r := w.run
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	r.hub.buffers.put(w.spareBuffer)
	w.spareBuffer, w.lastBatchTimedOut = nil, false
	switch {
	case w.err != nil:
		return nil, w.err
	case w.delivery != nil && w.delivery.sentAt.IsZero():
		return w.delivery, nil
	case w.delivery == nil && !w.isRequesting:
		w.memory.Close()
		w.isRequesting, r.requesting = true, append(r.requesting, w)
		r.wakeDispatcher()
	}
	return nil, nil
}

// Confirm checks that this node still owns the subscription's task (see job.Task.Confirm); it is
// unrelated to the confirmation of an acknowledged batch. If the check fails, Confirm ends the
// worker and returns the reason. Next calls it for each batch. A caller that resends a batch later
// must call it first.
func (w *Worker) Confirm(ctx context.Context) error {
	r := w.run
	confirmCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Give up when the run is canceled. Otherwise a partitioned node would block here until the
	// partition heals.
	defer r.afterCancel(cancel)()
	err := r.task.Confirm(confirmCtx)
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	endErr := r.hub.endError(r.def, err)
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	w.endLocked(endErr)
	return w.err
}

// Ack acknowledges a batch as handled, except for the failed documents, which are retried later. It
// returns once no later owner would deliver the handled documents again.
//
// It returns a *BatchExpiredError if the batch is no longer in flight, and an *InvalidError if the
// list of failures is invalid, in which case the batch stays in flight. If it returns ctx.Err() or
// the error that has ended the worker, the batch may or may not have been confirmed.
func (w *Worker) Ack(ctx context.Context, batchID string, failed []Failure) error {
	return w.run.ackAndWait(ctx, w, batchID, failed)
}

// Release returns a batch to the queue, without counting a failure against any of its documents.
func (w *Worker) Release(batchID string) {
	w.run.hub.mu.Lock()
	defer w.run.hub.mu.Unlock()
	if d := w.delivery; d != nil && d.batch.ID == batchID {
		w.run.settleLocked(d, result{outcome: released})
	}
}

// Report shows in the status why the worker makes no progress, for example because the receiver of
// a webhook is down. The error is not a failed delivery of any document. A nil err clears the
// report.
func (w *Worker) Report(err error) {
	w.run.task.Report(err)
	w.run.hub.mu.Lock()
	defer w.run.hub.mu.Unlock()
	if w.reportedError = ""; err != nil {
		w.reportedError = truncateMessage(err.Error())
		w.run.recordErrorLocked("", w.reportedError)
	}
}

// Close ends the worker. A batch that it has received but not acknowledged goes to the next worker.
// That batch counts as lost (see queue.requeueSuspect), unless the worker is a webhook.
func (w *Worker) Close() {
	r := w.run
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	if d := w.delivery; d != nil && !d.sentAt.IsZero() && w.kind != kindWebhook {
		r.settleLocked(d, result{outcome: lost, reason: w.describe() + " disconnected without acknowledging"})
	}
	w.endLocked(&ClosedError{Name: r.def.Name, Reason: "the worker has left"})
}

// endLocked removes the worker from its run, unless it has already ended. Its batch in flight
// returns to the queue, without counting as a failure.
func (w *Worker) endLocked(err error) {
	if w.err != nil {
		return
	}
	r := w.run
	w.err, w.isRequesting, w.spareBuffer = err, false, nil
	close(w.done)
	if w.takeOverTimer != nil {
		w.takeOverTimer.Stop()
	}
	if w.kind != kindWebhook {
		r.hub.connections--
	}
	r.workers, r.standby, r.requesting = removeWorker(r.workers, w), removeWorker(r.standby, w), removeWorker(r.requesting, w)
	if w.delivery != nil {
		r.settleLocked(w.delivery, result{outcome: released})
	}
	w.memory.Close()
	r.promoteStandbyLocked()
	r.wakeDispatcher()
}

func (w *Worker) describe() string {
	if w.opts.Address == "" {
		return "worker " + strconv.Quote(w.opts.ID)
	}
	return "worker " + strconv.Quote(w.opts.ID) + " at " + w.opts.Address
}

func removeWorker(workers []*Worker, w *Worker) []*Worker {
	if i := slices.Index(workers, w); i >= 0 {
		return slices.Delete(workers, i, i+1)
	}
	return workers
}
