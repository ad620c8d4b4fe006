package subscription

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// run is the state of one subscription, for as long as this node holds its task and its definition
// is unchanged.
type run struct {
	hub      *Hub
	def      state.Subscription
	hold     Hold
	bell     chan struct{} // wakes the dispatcher; capacity 1
	ending   <-chan struct{}
	afterEnd func(func()) (stop func() bool) // like context.AfterFunc, for when ending is closed
	cancel   context.CancelFunc
	ended    chan struct{} // closed when err is set

	// The fields below are guarded by Hub.mu.
	err       error // the error that ended the workers
	history   *history
	workers   []*Worker          // accepted workers
	line      []*Worker          // workers waiting to be accepted, in order
	asking    []*Worker          // workers waiting for a batch, in order
	flights   map[string]*flight // by batch ID, until confirmed or returned to the queue
	settled   []*flight          // deliveries whose results the dispatcher has not applied yet
	confirmed []string           // IDs of the most recently confirmed batches
	delivered int64
	stalled   string // why no new documents are read
}

// Run serves a subscription until ctx is canceled, and returns the number of acknowledged
// documents. It is the task's long-running pass, so only one call runs at a time per subscription.
// When it returns, its workers end with an error that gives the reason. It may be called again
// after an error.
func (h *Hub) Run(ctx context.Context, def state.Subscription, hold Hold) (delivered int64, err error) {
	serving, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &run{
		hub: h, def: def, hold: hold, bell: make(chan struct{}, 1), ending: serving.Done(), cancel: cancel, ended: make(chan struct{}),
		flights: map[string]*flight{}, afterEnd: func(f func()) func() bool { return context.AfterFunc(serving, f) },
	}
	if !h.begin(r) {
		<-ctx.Done() // the task is about to stop; returning now would only start another pass
		return 0, nil
	}
	defer h.running.Done()
	var posting sync.WaitGroup
	var postErr error
	if def.Webhook != nil {
		posting.Go(func() {
			defer cancel()
			postErr = r.post(serving)
		})
	}
	err = r.dispatch(serving)
	if serving.Err() != nil {
		err = nil
	}
	cancel()
	posting.Wait()
	err = cmp.Or(err, postErr)
	return r.end(err), err
}

// register adds r to the hub. It returns false if the hub is closed.
func (h *Hub) begin(r *run) bool {
	s, _ := h.o.Cluster.Changed()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return false
	}
	h.running.Add(1)
	h.runs[r.def.ID] = r
	if d, ok := h.database(s); ok && len(h.histories) > 2*len(d.Subscriptions) {
		h.forgetDeleted(d)
	}
	r.history = cmp.Or(h.histories[r.def.ID], &history{})
	h.histories[r.def.ID] = r.history
	h.announce()
	return true
}

// end ends the workers with the reason why the run has ended, and returns the number of
// acknowledged documents.
func (r *run) end(cause error) (delivered int64) {
	h := r.hub
	why := h.whyEnded(r.def, cause)
	h.mu.Lock()
	defer h.mu.Unlock()
	if cause != nil {
		r.noteError("", cause.Error())
	}
	r.err = why
	for _, w := range r.everyone() {
		w.end(why)
	}
	if h.runs[r.def.ID] == r {
		delete(h.runs, r.def.ID)
	}
	close(r.ended)
	return r.delivered
}

// runWebhook runs the webhook as the only worker. It ignores errors that occur after ctx was
// canceled.
func (r *run) post(ctx context.Context) error {
	work := r.hub.o.Webhook
	if work == nil {
		return errors.New("this server does not send webhooks")
	}
	w, err := r.admit(WorkerOptions{ID: "webhook", Protocol: "Webhook", MaxDocs: max(r.def.Webhook.MaxDocs, 1)}, posting)
	if err == nil {
		r.hold.Connected()
		err = work(ctx, r.def, w)
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func (r *run) ring() { ring(r.bell) }

// notify sends to a channel of capacity 1 without blocking.
func ring(bell chan<- struct{}) {
	select {
	case bell <- struct{}{}:
	default:
	}
}
