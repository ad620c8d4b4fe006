package subscription

import (
	"cmp"
	"context"
	"time"
)

// Poll returns one batch for a worker that has no connection. The batch stays in flight until
// Hub.Ack or the visibility timeout. The default strategy is Concurrent.
//
// Poll returns nil, nil if ctx is done, or if there is nothing to deliver within wait, which may be
// zero. Otherwise it returns the same errors as Connect.
//
// If a batch is being filled for the worker when wait ends, Poll waits for that batch. Otherwise a
// batch that takes longer than wait would be discarded by each poll, and block the subscription.
func (h *Hub) Poll(ctx context.Context, name string, o WorkerOptions, wait time.Duration) (*Batch, error) {
	o.Strategy, o.MaxDocs = cmp.Or(o.Strategy, Concurrent), cmp.Or(o.MaxDocs, PollDocsDefault)
	o.CloseWhenNoDocsLeft = wait == 0
	waitCtx := ctx
	if wait > 0 {
		var cancel context.CancelFunc
		waitCtx, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
	}
	var batch *Batch
	w, err := h.connect(waitCtx, name, o, kindPolling)
	if err == nil {
		if batch, err = w.Next(waitCtx); err != nil && w.awaitFill(ctx) {
			// waitCtx has expired, but Next must still confirm with the leader that this node owns the
			// subscription. It gets wait again, so that a partitioned node cannot block the poll.
			confirmCtx, cancel := context.WithTimeout(ctx, wait)
			defer cancel()
			batch, err = w.Next(confirmCtx)
		}
		if err != nil {
			w.Close()
		}
	}
	if err != nil && (waitCtx.Err() != nil || isNoDocsLeft(err)) {
		return nil, nil
	}
	return batch, err
}

// awaitFill waits if the dispatcher is filling a batch for w, and reports whether w has a batch.
func (w *Worker) awaitFill(ctx context.Context) bool {
	hub := w.run.hub
	hub.mu.Lock()
	fillEnded := w.fillEnded
	hub.mu.Unlock()
	if fillEnded != nil {
		select {
		case <-fillEnded:
		case <-w.done:
		case <-ctx.Done():
		}
	}
	hub.mu.Lock()
	defer hub.mu.Unlock()
	return w.delivery != nil
}

// substituteLocked returns a waiting poller that can take del in place of the poller that has left,
// or nil. Without it, a client that gives up sooner than a batch is filled would never get that batch.
func (r *run) substituteLocked(del *delivery) *Worker {
	if del.worker.kind != kindPolling {
		return nil
	}
	for _, w := range r.requesting {
		if w.kind == kindPolling && w.opts.MaxDocs >= len(del.batch.Items) {
			return w
		}
	}
	return nil
}

// beginFill records that the dispatcher is filling a batch for w, if w is polling.
func (w *Worker) beginFill() {
	if w.kind != kindPolling {
		return
	}
	w.run.hub.mu.Lock()
	defer w.run.hub.mu.Unlock()
	w.fillEnded = make(chan struct{})
}

// endFill records that the dispatcher has assigned the batch to w, or has found no documents.
func (w *Worker) endFill() {
	if w.kind != kindPolling {
		return
	}
	w.run.hub.mu.Lock()
	defer w.run.hub.mu.Unlock()
	if w.fillEnded != nil {
		close(w.fillEnded)
		w.fillEnded = nil
	}
}
