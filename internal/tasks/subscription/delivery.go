package subscription

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// delivery tracks a batch from when it is filled until it is confirmed or returned to the queue.
type delivery struct {
	batch   *Batch
	buffer  []byte   // backs the batch's items
	entries []*entry // owned by the dispatcher
	worker  *Worker
	memory  *feed.BatchMemory
	// isCaughtUp is set if the batch took all documents that were available, and had room for more.
	isCaughtUp bool
	// confirmed is closed when the batch has been acknowledged and the position has been saved.
	confirmed chan struct{}

	// The fields below are guarded by Hub.mu, and do not change once there is an outcome.
	sentAt time.Time // monotonic; zero until Next returns the batch
	// when the visibility timeout expires; monotonic; zero until Next returns the batch, or if
	// there is no timeout
	deadline time.Time
	timer    *time.Timer // nil if there is no visibility timeout
	spans    trace.Batch
	result
}

// visibilityTimeout returns the visibility timeout for the batches of w, or 0 if there is none.
func (w *Worker) visibilityTimeout() time.Duration {
	switch w.kind {
	case kindPolling:
		return cmp.Or(w.run.def.VisibilityTimeout, PollVisibilityDefault)
	case kindWebhook:
		return 0
	default:
		return w.run.def.VisibilityTimeout
	}
}

// markSent records that a batch is being sent, and starts its visibility timeout. It returns false
// if the batch was returned to the queue in the meantime.
func (r *run) markSent(d *delivery) bool {
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	if d.outcome != inFlight {
		return false
	}
	d.sentAt = time.Now()
	if timeout := d.worker.visibilityTimeout(); timeout > 0 {
		d.deadline, d.timer = d.sentAt.Add(timeout), time.AfterFunc(timeout, func() { r.expire(d) })
	}
	return true
}

// expire runs when the visibility timer of d fires. It returns the batch to the queue, marks the
// worker as timed out, and halves the size of its next batch if it is paced (see Worker.isPaced).
func (r *run) expire(d *delivery) {
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	// the batch is already settled, or its deadline was extended just as the timer fired
	if d.outcome != inFlight || time.Now().Before(d.deadline) {
		return
	}
	w := d.worker
	w.lastBatchTimedOut, w.batchSize = true, max(len(d.batch.Items)/2, 1)
	r.settleLocked(d, result{outcome: timedOut, reason: w.describe() + " did not acknowledge within the visibility timeout"})
}

// extend implements Hub.Extend.
func (r *run) extend(batchID string, by time.Duration) error {
	if by < 0 || by > ExtendMax {
		return &InvalidError{Name: r.def.Name, Reason: fmt.Sprintf("a batch can be extended by 0 to %v, not by %v", ExtendMax, by)}
	}
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	d := r.deliveries[batchID]
	if d == nil {
		return &BatchExpiredError{Name: r.def.Name, Batch: batchID}
	}
	if d.timer != nil && d.outcome == inFlight {
		by = cmp.Or(by, d.worker.visibilityTimeout())
		d.deadline = time.Now().Add(by)
		d.timer.Reset(by)
	}
	return nil
}

// ackAndWait acknowledges a batch of w, or of any worker if w is nil, and waits until it is
// confirmed.
func (r *run) ackAndWait(ctx context.Context, w *Worker, batchID string, failed []Failure) error {
	d, err := r.acknowledge(w, batchID, failed)
	if d == nil {
		return err
	}
	select {
	case <-d.confirmed:
	case <-r.ended:
		if !isClosed(d.confirmed) {
			return r.err
		}
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// acknowledge settles a batch as acknowledged, and returns the delivery whose confirmation to wait
// for. w is the acknowledging worker, or nil for Hub.Ack. It returns nil, nil if the batch was
// already confirmed.
func (r *run) acknowledge(w *Worker, batchID string, failed []Failure) (*delivery, error) {
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	d := r.deliveries[batchID]
	// The batch must have been sent, and to w. A nil w may acknowledge the batch of any worker
	// except a webhook: a client that is allowed to call Hub.Ack must not be able to affect what a
	// webhook receives.
	if d == nil || d.sentAt.IsZero() || d.worker != w && (w != nil || d.worker.kind == kindWebhook) {
		switch {
		case slices.Contains(r.confirmedIDs, batchID):
			return nil, nil
		case w != nil && w.err != nil:
			return nil, w.err
		}
		return nil, &BatchExpiredError{Name: r.def.Name, Batch: batchID}
	}
	byID, err := r.failuresByID(d.batch, failed)
	if err != nil {
		return nil, err
	}
	r.settleLocked(d, result{outcome: acknowledged, failed: byID})
	return d, nil
}

// failuresByID validates the failures, and returns them by case-folded document ID (see foldID).
// Every ID must be in the batch. Otherwise a mistyped ID would go unnoticed, and the document that
// has failed would count as handled.
func (r *run) failuresByID(b *Batch, failed []Failure) (map[string]Failure, error) {
	if len(failed) == 0 {
		return nil, nil
	}
	inBatch := make(map[string]bool, len(b.Items))
	for i := range b.Items {
		inBatch[foldID(b.Items[i].ID)] = true
	}
	byID := map[string]Failure{}
	for _, f := range failed {
		id := foldID(f.ID)
		switch {
		case !inBatch[id]:
			return nil, &InvalidError{Name: r.def.Name, Reason: fmt.Sprintf("the failed document %.600q is not in batch %s", f.ID, b.ID)}
		case f.RetryAfter < 0 || f.RetryAfter > retryAfterMax:
			return nil, &InvalidError{
				Name: r.def.Name, Reason: fmt.Sprintf("RetryAfter of %q is %v, and must be between 0 and %v", f.ID,
					f.RetryAfter, retryAfterMax),
			}
		}
		f.Error = truncateMessage(cmp.Or(f.Error, "the worker reported a failure"))
		byID[id] = f
	}
	return byID, nil
}

// settleLocked sets the result of a batch unless it already has one, and hands the batch to the
// dispatcher, which applies the result to the queue. The delivery of an acknowledged batch
// continues until confirmLocked. Any other delivery ends here, and the reason in res is added to
// the recent errors.
func (r *run) settleLocked(d *delivery, res result) {
	if d.outcome != inFlight {
		return
	}
	d.result = res
	d.endSpans(r.def.Name)
	if d.timer != nil {
		d.timer.Stop()
	}
	r.settled = append(r.settled, d)
	r.wakeDispatcher()
	w := d.worker
	// release the batch's share of the budget, except after a timeout: it may still be in transit
	// to the worker
	if res.outcome != timedOut {
		d.memory.Close()
	}
	if res.outcome == acknowledged {
		w.spareBuffer, w.batchSize = d.buffer, nextBatchSize(w.batchSize, len(d.batch.Items), time.Since(d.sentAt), w.visibilityTimeout())
		return
	}
	if res.reason != "" {
		r.recordErrorLocked("", fmt.Sprintf("batch %s: %s", d.batch.ID, res.reason))
	}
	r.finishLocked(d)
}

// confirmLocked notifies the worker of an acknowledged batch that the position has been saved, and
// ends the delivery. delivered is the number of the batch's documents that were handled.
func (r *run) confirmLocked(d *delivery, delivered int64) {
	r.delivered += delivered
	r.history.delivered += delivered
	d.worker.delivered += delivered
	if len(r.confirmedIDs) == confirmedIDsMax {
		r.confirmedIDs = slices.Delete(r.confirmedIDs, 0, 1)
	}
	r.confirmedIDs = append(r.confirmedIDs, d.batch.ID)
	close(d.confirmed)
	r.finishLocked(d)
	r.wakeDispatcher() // a worker with CloseWhenNoDocsLeft may be waiting for this batch
}

// finishLocked ends a delivery, so that its worker can get the next batch. A polling worker gets
// only one batch, so it ends too.
func (r *run) finishLocked(d *delivery) {
	w := d.worker
	delete(r.deliveries, d.batch.ID)
	w.delivery = nil
	notify(w.wake)
	if w.kind == kindPolling {
		w.endLocked(&ClosedError{Name: r.def.Name, Reason: "the poll has ended"})
	}
	r.promoteStandbyLocked()
}

// nextBatchSize returns the size of a concurrent worker's next batch, given its current batch size
// and the document count and duration of its last batch. The next batch should take
// pacedBatchDuration, and at most half the visibility timeout if there is one. The size grows at
// most fourfold each time.
func nextBatchSize(size, docs int, elapsed, timeout time.Duration) int {
	perDoc := max(elapsed/time.Duration(docs), time.Microsecond)
	next := int(pacedBatchDuration / perDoc)
	// A batch that was not full is a poor measure, because the round trip may dominate its time. If
	// it was fast enough, do not shrink the size because of it.
	if docs < size && elapsed < pacedBatchDuration {
		next = max(next, size)
	}
	// The worker's code may have a fixed cost per batch, so slowness alone never shrinks a batch
	// below pacedDocsMin. Only the visibility timeout does.
	next = min(max(next, pacedDocsMin), 4*size, BatchDocsMax)
	if timeout > 0 {
		next = int(min(int64(next), max(int64(timeout/2/perDoc), 1)))
	}
	return next
}

// foldID returns the case-folded form in which document IDs are compared. An ASCII ID without
// capital letters is already in that form, and is returned without an allocation.
func foldID(id string) string {
	for i := range len(id) {
		if c := id[i]; c >= 0x80 || 'A' <= c && c <= 'Z' {
			return string(docstore.FoldCase(id))
		}
	}
	return id
}
