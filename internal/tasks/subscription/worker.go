package subscription

import (
	"context"
	"slices"
	"strconv"
	"time"
)

type workerKind int

const (
	connected workerKind = iota // by Hub.Connect
	polling                     // by Hub.Poll: it ends with its one batch
	posting                     // the webhook
)

// Worker is one consumer of a subscription. One goroutine at a time calls Next; any may call the other methods.
type Worker struct {
	run         *run
	o           WorkerOptions
	kind        workerKind
	connectedAt time.Time
	admitted    chan struct{}
	done        chan struct{} // closed when err is set
	bell        chan struct{} // capacity 1: flight has changed

	// What follows is guarded by Hub.mu.
	err       error
	patience  *time.Timer // of a take-over
	asks      bool        // it is in run.asking
	flight    *flight     // its batch, until that is confirmed or given back
	overdue   bool        // its last batch has timed out, and nothing was heard of it since
	heldBytes int         // of the budget
	spare     []byte      // the buffer of an acknowledged batch
	pace      int         // documents for its next batch, if it is concurrent
	delivered int64
	trouble   string // as it has reported
}

// ID returns the one from its options, or the one that was made for it.
func (w *Worker) ID() string { return w.o.ID }

// Done is closed when the worker has ended.
func (w *Worker) Done() <-chan struct{} { return w.done }

// Err tells why the worker has ended, with an error as Hub.Connect has them; nil while it has not.
func (w *Worker) Err() error {
	w.run.hub.mu.Lock()
	defer w.run.hub.mu.Unlock()
	return w.err
}

// Next returns the next batch, which is never empty. It waits until there are documents, and until the batch before is confirmed or has timed out. After an error of ctx it may be
// called again, and nothing is lost by that. Other errors are that of Err.
func (w *Worker) Next(ctx context.Context) (*Batch, error) {
	for {
		f, err := w.ask()
		if err != nil {
			return nil, err
		}
		if f != nil {
			if err := w.Confirm(ctx); err != nil {
				return nil, err
			}
			if w.run.send(f) {
				return f.batch, nil
			}
			continue
		}
		select {
		case <-w.bell:
		case <-w.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// ask returns a batch that is ready to be sent. If the worker has none at all, it asks the dispatcher for one.
func (w *Worker) ask() (*flight, error) {
	r := w.run
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	r.hub.o.Budget.recycle(w.spare)
	w.spare, w.overdue = nil, false
	switch {
	case w.err != nil:
		return nil, w.err
	case w.flight != nil && w.flight.sentAt.IsZero():
		return w.flight, nil
	case w.flight == nil && !w.asks:
		w.hold(0)
		w.asks, r.asking = true, append(r.asking, w)
		r.ring()
	}
	return nil, nil
}

// Confirm returns nil if this node still holds the subscription, and else ends the worker. Next does it for each batch; whoever sends a batch again later does it before.
func (w *Worker) Confirm(ctx context.Context) error {
	r := w.run
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	defer r.afterEnd(cancel)() // a node that is cut off would ask for as long as that lasts
	err := r.hold.Confirm(asking)
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	why := r.hub.whyEnded(r.def, err)
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	w.end(why)
	return w.err
}

// Ack says that a batch is handled, except for the failed documents, which are tried again later. It returns when no later owner would deliver the others again.
// Errors: *BatchExpiredError; *InvalidError, after which the batch is still in flight; those of Err and ctx, after which it may be confirmed or not.
func (w *Worker) Ack(ctx context.Context, batchID string, failed []Failure) error {
	return w.run.ack(ctx, w, batchID, failed)
}

// Release gives a batch back, and counts against none of its documents.
func (w *Worker) Release(batchID string) {
	w.run.hub.mu.Lock()
	defer w.run.hub.mu.Unlock()
	if f := w.flight; f != nil && f.batch.ID == batchID {
		w.run.settle(f, result{outcome: released})
	}
}

// Report shows in the status why the worker does not get on, such as a target that is down, and counts against no document. Nil takes that back.
func (w *Worker) Report(err error) {
	w.run.hold.Report(err)
	w.run.hub.mu.Lock()
	defer w.run.hub.mu.Unlock()
	if w.trouble = ""; err != nil {
		w.trouble = shortened(err.Error())
		w.run.noteError("", w.trouble)
	}
}

// Close ends the worker. A batch that it has got and not acknowledged is lost: it goes to the next worker.
func (w *Worker) Close() {
	r := w.run
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	if f := w.flight; f != nil && !f.sentAt.IsZero() && w.kind != posting {
		r.settle(f, result{outcome: lost, reason: w.describe() + " disconnected without acknowledging"})
	}
	w.end(&ClosedError{Name: r.def.Name, Reason: "the worker has left"})
}

// end takes the worker out, unless it has ended before. What it has in flight is given back without blame.
func (w *Worker) end(why error) {
	if w.err != nil {
		return
	}
	r := w.run
	w.err, w.asks, w.spare = why, false, nil
	close(w.done)
	if w.patience != nil {
		w.patience.Stop()
	}
	if w.kind != posting {
		r.hub.connections--
	}
	r.workers, r.line, r.asking = without(r.workers, w), without(r.line, w), without(r.asking, w)
	if w.flight != nil {
		r.settle(w.flight, result{outcome: released})
	}
	w.hold(0)
	r.moveLine()
	r.ring()
}

// hold sets how much of the budget is with the worker.
func (w *Worker) hold(bytes int) {
	w.run.hub.o.Budget.Add(bytes - w.heldBytes)
	w.heldBytes = bytes
}

func (w *Worker) describe() string {
	if w.o.Address == "" {
		return "worker " + strconv.Quote(w.o.ID)
	}
	return "worker " + strconv.Quote(w.o.ID) + " at " + w.o.Address
}

func without(workers []*Worker, w *Worker) []*Worker {
	if i := slices.Index(workers, w); i >= 0 {
		return slices.Delete(workers, i, i+1)
	}
	return workers
}
