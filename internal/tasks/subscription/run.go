package subscription

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// run is one subscription, for as long as this node holds its task and its definition stays.
type run struct {
	hub      *Hub
	def      state.Subscription
	hold     Hold
	bell     chan struct{} // capacity 1: the dispatcher has something to look at
	ending   <-chan struct{}
	afterEnd func(func()) (stop func() bool) // as context.AfterFunc, when ending is closed
	cancel   context.CancelFunc
	ended    chan struct{} // closed when err is set

	// What follows is guarded by Hub.mu.
	err       error // what its workers were told
	history   *history
	workers   []*Worker          // admitted
	line      []*Worker          // waiting to be, first come first
	asking    []*Worker          // waiting for a batch, first come first
	flights   map[string]*flight // by the ID of the batch, until it is confirmed or given back
	settled   []*flight          // that the dispatcher has yet to hear of
	confirmed []string           // IDs of the last batches
	delivered int64
	stalled   string // why no new documents are read
}

// Run serves a subscription until ctx ends, and returns how many documents were acknowledged. It is the one long pass of the task, so there is one at a time for a subscription.
// When it ends, its workers are told why. After an error it may be called again.
func (h *Hub) Run(ctx context.Context, def state.Subscription, hold Hold) (delivered int64, err error) {
	serving, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &run{
		hub: h, def: def, hold: hold, bell: make(chan struct{}, 1), ending: serving.Done(), cancel: cancel, ended: make(chan struct{}),
		flights: map[string]*flight{}, afterEnd: func(f func()) func() bool { return context.AfterFunc(serving, f) },
	}
	if !h.begin(r) {
		<-ctx.Done() // the task is about to end; to return now would only have it begin another pass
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

// begin makes r known. False: the hub is closed.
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

// end tells the workers why the run has ended, and returns how many documents they have acknowledged.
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

// post has the webhook work as the only worker. What fails because ctx has ended is no error.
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

// ring leaves word in a channel of capacity 1.
func ring(bell chan<- struct{}) {
	select {
	case bell <- struct{}{}:
	default:
	}
}
