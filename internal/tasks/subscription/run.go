package subscription

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// run is the state of one subscription, for as long as this node owns its task and its definition
// is unchanged.
type run struct {
	hub  *Hub
	def  state.Subscription
	task Task
	wake chan struct{} // wakes the dispatcher; capacity 1
	// canceled is closed when the run is canceled. Its workers are ended only later, in run.end.
	canceled    <-chan struct{}
	afterCancel func(func()) (stop func() bool) // like context.AfterFunc, for when the run is canceled
	cancel      context.CancelFunc
	ended       chan struct{} // closed when the workers have been ended and err is set
	pacing      pacerClient   // guarded by pacer.mu

	// The fields below are guarded by Hub.mu.
	err          error // the error with which the workers were ended; nil until then
	history      *history
	workers      []*Worker            // accepted workers
	standby      []*Worker            // workers waiting to be accepted, in order
	requesting   []*Worker            // workers waiting for a batch, in order
	deliveries   map[string]*delivery // by batch ID, until confirmed or returned to the queue
	settled      []*delivery          // deliveries whose results the dispatcher has not applied yet
	confirmedIDs []string             // IDs of the most recently confirmed batches
	// delivered is the number of documents that were handled and confirmed during this run.
	delivered   int64
	stallReason string // why no new documents are read; empty if reading is not paused
}

// Run serves a subscription until ctx is canceled, and returns the number of acknowledged
// documents. Package job calls it as the work of the subscription's task, so only one call runs at
// a time per subscription. When it returns, its workers end with an error that gives the reason. It
// may be called again after an error.
func (h *Hub) Run(ctx context.Context, def state.Subscription, task Task) (delivered int64, err error) {
	runCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &run{
		hub: h, def: def, task: task, wake: make(chan struct{}, 1), canceled: runCtx.Done(), cancel: cancel, ended: make(chan struct{}),
		deliveries: map[string]*delivery{}, afterCancel: func(f func()) func() bool { return context.AfterFunc(runCtx, f) },
	}
	if !h.register(r) {
		// the hub is closed, so the task is about to stop; returning now would only cause another
		// call of Run
		<-ctx.Done()
		return 0, nil
	}
	defer h.running.Done()
	var webhook sync.WaitGroup
	var webhookErr error
	if def.Webhook != nil {
		webhook.Go(func() {
			defer cancel()
			webhookErr = r.runWebhook(runCtx)
		})
	}
	err = r.dispatch(runCtx)
	if runCtx.Err() != nil {
		err = nil
	}
	cancel()
	webhook.Wait()
	err = cmp.Or(err, webhookErr)
	return r.end(err), err
}

// register adds r to the hub, and gives it the history of the subscription's earlier runs. It
// returns false if the hub is closed.
func (h *Hub) register(r *run) bool {
	s, _ := h.opts.Cluster.Changed()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return false
	}
	h.running.Add(1)
	h.runs[r.def.ID] = r
	if d, ok := h.databaseRecord(s); ok && len(h.histories) > 2*len(d.Subscriptions) {
		h.pruneHistoriesLocked(d)
	}
	r.history = cmp.Or(h.histories[r.def.ID], &history{})
	h.histories[r.def.ID] = r.history
	h.broadcastLocked()
	return true
}

// end ends the workers with the reason why the run has ended, and returns the number of
// acknowledged documents.
func (r *run) end(cause error) (delivered int64) {
	h := r.hub
	endErr := h.endError(r.def, cause)
	h.mu.Lock()
	defer h.mu.Unlock()
	if cause != nil {
		r.recordErrorLocked("", cause.Error())
	}
	r.err = endErr
	for _, w := range r.allWorkersLocked() {
		w.endLocked(endErr)
	}
	if h.runs[r.def.ID] == r {
		delete(h.runs, r.def.ID)
	}
	close(r.ended)
	return r.delivered
}

// runWebhook runs the webhook as the only worker. It ignores errors that occur after ctx was
// canceled.
func (r *run) runWebhook(ctx context.Context) error {
	webhook := r.hub.opts.Webhook
	if webhook == nil {
		return errors.New("this server does not send webhooks")
	}
	w, err := r.admit(WorkerOptions{ID: "webhook", Protocol: "Webhook", MaxDocs: max(r.def.Webhook.MaxDocs, 1)}, kindWebhook)
	if err == nil {
		r.task.Connected()
		err = webhook(ctx, r.def, w)
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func (r *run) wakeDispatcher() { notify(r.wake) }

// notify sends to a channel of capacity 1 without blocking.
func notify(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}
