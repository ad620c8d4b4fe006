package subscription

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Strategy says how a worker gets along with others.
type Strategy string

// The strategies.
const (
	OpenIfFree  Strategy = "OpenIfFree"  // alone, or not at all
	TakeOver    Strategy = "TakeOver"    // alone, in the place of a worker that has opened or waited
	WaitForFree Strategy = "WaitForFree" // alone, when those before it have left
	Concurrent  Strategy = "Concurrent"  // beside other concurrent workers
)

// WorkerOptions is what a worker says of itself.
type WorkerOptions struct {
	ID       string   // empty: one is made
	Strategy Strategy // empty: OpenIfFree
	MaxDocs  int      // in a batch; 0: BatchDocsDefault. More than BatchDocsMax is taken for that
	// CloseWhenNoDocsLeft ends the worker when nothing is left to read, in flight or waiting for a retry.
	CloseWhenNoDocsLeft bool
	Protocol, Address   string // for the status
}

func (o *WorkerOptions) check(name string) error {
	switch {
	case !slices.Contains([]Strategy{"", OpenIfFree, TakeOver, WaitForFree, Concurrent}, o.Strategy):
		return &InvalidError{Name: name, Reason: fmt.Sprintf("unknown strategy %.40q: use OpenIfFree, TakeOver, WaitForFree or Concurrent", o.Strategy)}
	case o.MaxDocs < 0:
		return &InvalidError{Name: name, Reason: fmt.Sprintf("the batch size is %d, and must be at least 1", o.MaxDocs)}
	case len(o.ID) > workerIDBytesMax:
		return &InvalidError{Name: name, Reason: fmt.Sprintf("the worker ID has %d bytes, and the limit is %d", len(o.ID), workerIDBytesMax)}
	}
	return nil
}

// verdict is what becomes of a worker that connects.
type verdict int

const (
	refused verdict = iota
	joins
	waits
	replaces
)

// admission decides about a newcomer. present is the strategy of those who have the subscription; empty when nobody has.
func admission(newcomer, present Strategy) verdict {
	switch {
	case present == "", newcomer == Concurrent && present == Concurrent:
		return joins
	case newcomer == WaitForFree:
		return waits
	case newcomer == TakeOver && (present == OpenIfFree || present == WaitForFree):
		return replaces
	}
	return refused
}

// admit takes a worker in, or puts it in line.
func (r *run) admit(o WorkerOptions, kind workerKind) (*Worker, error) {
	h := r.hub
	o.Strategy, o.MaxDocs = cmp.Or(o.Strategy, OpenIfFree), min(cmp.Or(o.MaxDocs, BatchDocsDefault), BatchDocsMax)
	if o.ID == "" {
		o.ID = "worker-" + strconv.FormatUint(h.numbers.Add(1), 10)
	}
	w := &Worker{
		run: r, o: o, kind: kind, connectedAt: h.o.Now(), pace: paceDocsFirst,
		admitted: make(chan struct{}), done: make(chan struct{}), bell: make(chan struct{}, 1),
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	present := r.present()
	v := joins
	if present != nil {
		v = admission(o.Strategy, present.o.Strategy)
	}
	switch {
	case r.err != nil:
		return nil, r.err
	case r.def.Webhook != nil && kind != posting:
		return nil, &InUseError{Name: r.def.Name, Reason: "it is delivered to a webhook"}
	case v == refused:
		return nil, &InUseError{Name: r.def.Name, Reason: fmt.Sprintf("%s is connected with strategy %s", present.describe(), present.o.Strategy)}
	case kind != posting && v != replaces && h.connections >= h.o.ConnectionsMax:
		reason := fmt.Sprintf("the database has %d workers, which is the limit (Subscriptions.MaxNumberOfConcurrentConnections)", h.connections)
		return nil, &ClosedError{Name: r.def.Name, Reason: reason, CanReconnect: true}
	case kind != posting:
		h.connections++
	}
	switch v {
	case replaces:
		r.line = slices.Insert(r.line, 0, w)
		w.patience = time.AfterFunc(takeOverWait, func() { r.replace(present, w) })
	case waits:
		r.line = append(r.line, w)
	default:
		r.accept(w)
	}
	r.moveLine()
	return w, nil
}

// present returns a worker by whose strategy newcomers are judged; nil if there is none.
func (r *run) present() *Worker {
	switch {
	case r.isTakenOver():
		return r.line[0]
	case len(r.workers) > 0:
		return r.workers[0]
	}
	return nil
}

// isTakenOver tells whether the worker is about to be replaced. It gets no further batch.
func (r *run) isTakenOver() bool { return len(r.line) > 0 && r.line[0].o.Strategy == TakeOver }

func (r *run) accept(w *Worker) {
	r.workers = append(r.workers, w)
	close(w.admitted)
}

// moveLine lets the first in line in, if its time has come.
func (r *run) moveLine() {
	if len(r.line) == 0 || r.err != nil {
		return
	}
	if len(r.workers) == 0 {
		first := r.line[0]
		r.line = slices.Delete(r.line, 0, 1)
		r.accept(first)
		return
	}
	switch w := r.workers[0]; {
	case r.isTakenOver() && (w.flight == nil || w.flight.sentAt.IsZero()):
		w.end(r.takenOverBy(r.line[0]))
	case w.overdue && w.o.Strategy != Concurrent: // else a worker that hangs would keep its standby waiting for ever
		w.end(&ClosedError{Name: r.def.Name, Reason: "the worker missed the visibility timeout, and another one was waiting", CanReconnect: true})
	}
}

// replace ends a worker that has not acknowledged its batch in time to be taken over.
func (r *run) replace(old, newcomer *Worker) {
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	if newcomer.err == nil {
		old.end(r.takenOverBy(newcomer))
	}
}

func (r *run) takenOverBy(w *Worker) error {
	return &InUseError{Name: r.def.Name, Reason: w.describe() + " has taken it over"}
}

// everyone returns those in line and then those admitted: ended in this order, nobody is let in on the way.
func (r *run) everyone() []*Worker { return slices.Concat(r.line, r.workers) }
