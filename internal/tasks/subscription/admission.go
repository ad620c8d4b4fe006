package subscription

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Strategy determines how a worker shares a subscription with other workers.
type Strategy string

// The strategies of a worker.
const (
	OpenIfFree  Strategy = "OpenIfFree"  // exclusive; refused if another worker is connected
	TakeOver    Strategy = "TakeOver"    // exclusive; replaces an OpenIfFree or WaitForFree worker
	WaitForFree Strategy = "WaitForFree" // exclusive; waits until the earlier workers have left
	Concurrent  Strategy = "Concurrent"  // shared with other Concurrent workers
)

// WorkerOptions holds the options that a worker connects with.
type WorkerOptions struct {
	ID       string   // generated if empty
	Strategy Strategy // OpenIfFree if empty
	MaxDocs  int      // per batch; 0 means BatchDocsDefault; capped at BatchDocsMax
	// CloseWhenNoDocsLeft ends the worker when no document is unread, in flight or waiting for a
	// retry.
	CloseWhenNoDocsLeft bool
	Protocol, Address   string // shown in the status
}

func (o *WorkerOptions) validate(name string) error {
	switch {
	case !slices.Contains([]Strategy{"", OpenIfFree, TakeOver, WaitForFree, Concurrent}, o.Strategy):
		return &InvalidError{
			Name: name, Reason: fmt.Sprintf("unknown strategy %.40q: use OpenIfFree, TakeOver, WaitForFree or Concurrent", o.Strategy),
		}
	case o.MaxDocs < 0:
		return &InvalidError{Name: name, Reason: fmt.Sprintf("the batch size is %d, and must be at least 1", o.MaxDocs)}
	case len(o.ID) > workerIDBytesMax:
		return &InvalidError{
			Name: name, Reason: fmt.Sprintf("the worker ID has %d bytes, and the limit is %d", len(o.ID), workerIDBytesMax),
		}
	}
	return nil
}

// admissionResult is the decision about a connecting worker.
type admissionResult int

const (
	admitRefuse admissionResult = iota
	admitJoin
	admitWait
	admitReplace
)

// decideAdmission decides whether a new worker with the given strategy joins, waits, replaces the
// current worker or is refused. incumbent is the strategy of the connected workers, or empty if
// there are none.
func decideAdmission(newcomer, incumbent Strategy) admissionResult {
	switch {
	case incumbent == "", newcomer == Concurrent && incumbent == Concurrent:
		return admitJoin
	case newcomer == WaitForFree:
		return admitWait
	case newcomer == TakeOver && (incumbent == OpenIfFree || incumbent == WaitForFree):
		return admitReplace
	}
	return admitRefuse
}

// admit creates a worker and accepts it, puts it on standby, or refuses it with an error. A worker
// on standby is connected, but gets no batches until promoteStandbyLocked accepts it. A worker that
// takes over also starts on standby, at the front, so that the current worker has takeOverWait to
// acknowledge its batch.
func (r *run) admit(opts WorkerOptions, kind workerKind) (*Worker, error) {
	hub := r.hub
	opts.Strategy, opts.MaxDocs = cmp.Or(opts.Strategy, OpenIfFree), min(cmp.Or(opts.MaxDocs, BatchDocsDefault), BatchDocsMax)
	if opts.ID == "" {
		opts.ID = "worker-" + strconv.FormatUint(hub.nextID.Add(1), 10)
	}
	w := &Worker{
		run: r, opts: opts, kind: kind, connectedAt: hub.opts.Now(), batchSize: pacedDocsMin,
		accepted: make(chan struct{}), done: make(chan struct{}), wake: make(chan struct{}, 1),
	}
	hub.mu.Lock()
	defer hub.mu.Unlock()
	incumbent := r.incumbentLocked()
	decision := admitJoin
	if incumbent != nil {
		decision = decideAdmission(opts.Strategy, incumbent.opts.Strategy)
	}
	switch {
	case r.err != nil:
		return nil, r.err
	case r.def.Webhook != nil && kind != kindWebhook:
		return nil, &InUseError{Name: r.def.Name, Reason: "it is delivered to a webhook"}
	case decision == admitRefuse:
		return nil, &InUseError{
			Name: r.def.Name, Reason: fmt.Sprintf("%s is connected with strategy %s", incumbent.describe(), incumbent.opts.Strategy),
		}
	case kind != kindWebhook && decision != admitReplace && hub.connections >= hub.opts.ConnectionsMax:
		reason := fmt.Sprintf("the database has %d workers, which is the limit (Subscriptions.MaxNumberOfConcurrentConnections)",
			hub.connections)
		return nil, &ClosedError{Name: r.def.Name, Reason: reason, CanReconnect: true}
	case kind != kindWebhook:
		hub.connections++
	}
	switch decision {
	case admitReplace:
		r.standby = slices.Insert(r.standby, 0, w)
		w.takeOverTimer = time.AfterFunc(takeOverWait, func() { r.forceTakeOver(incumbent, w) })
	case admitWait:
		r.standby = append(r.standby, w)
	default:
		r.acceptLocked(w)
	}
	r.promoteStandbyLocked()
	return w, nil
}

// incumbentLocked returns the worker against whose strategy new workers are checked: the worker
// that is about to take over if there is one, and otherwise the first accepted worker. It returns
// nil if there is neither.
func (r *run) incumbentLocked() *Worker {
	switch {
	case r.isTakeOverPendingLocked():
		return r.standby[0]
	case len(r.workers) > 0:
		return r.workers[0]
	}
	return nil
}

// isTakeOverPendingLocked reports whether a TakeOver worker is waiting to replace the current
// worker. If so, the current worker gets no further batch.
func (r *run) isTakeOverPendingLocked() bool {
	return len(r.standby) > 0 && r.standby[0].opts.Strategy == TakeOver
}

func (r *run) acceptLocked(w *Worker) {
	r.workers = append(r.workers, w)
	close(w.accepted)
}

// promoteStandbyLocked accepts the first standby worker if no worker is accepted. Otherwise it ends
// the current worker in two cases: that worker is being taken over and has no sent batch to
// acknowledge, or it is exclusive and has missed its visibility timeout. Ending a worker calls
// promoteStandbyLocked again, which then accepts the standby worker.
func (r *run) promoteStandbyLocked() {
	if len(r.standby) == 0 || r.err != nil {
		return
	}
	if len(r.workers) == 0 {
		first := r.standby[0]
		r.standby = slices.Delete(r.standby, 0, 1)
		r.acceptLocked(first)
		return
	}
	switch w := r.workers[0]; {
	case r.isTakeOverPendingLocked() && (w.delivery == nil || w.delivery.sentAt.IsZero()):
		w.endLocked(r.takenOverError(r.standby[0]))
	case w.lastBatchTimedOut && w.opts.Strategy != Concurrent:
		// Otherwise a hung worker would keep the standby workers waiting forever.
		w.endLocked(&ClosedError{
			Name: r.def.Name, Reason: "the worker missed the visibility timeout, and another one was waiting", CanReconnect: true,
		})
	}
}

// forceTakeOver runs takeOverWait after the newcomer has connected. It ends the incumbent, even if
// the incumbent has not acknowledged its batch yet, unless the newcomer has left in the meantime.
func (r *run) forceTakeOver(incumbent, newcomer *Worker) {
	r.hub.mu.Lock()
	defer r.hub.mu.Unlock()
	if newcomer.err == nil {
		incumbent.endLocked(r.takenOverError(newcomer))
	}
}

func (r *run) takenOverError(w *Worker) error {
	return &InUseError{Name: r.def.Name, Reason: w.describe() + " has taken it over"}
}

// allWorkersLocked returns the standby workers followed by the accepted ones. If they are ended in
// this order, no standby worker is promoted in the process.
func (r *run) allWorkersLocked() []*Worker { return slices.Concat(r.standby, r.workers) }
