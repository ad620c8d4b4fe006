package subscription

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// Options says what a Hub works with. DB, DatabaseID and Cluster are needed.
type Options struct {
	DB         *database.DB
	DatabaseID string // in the cluster's state
	Cluster    Cluster
	Replicas   feed.Replicas    // nil: there is no other replica
	Values     query.Values     // for cmpxchg() in scripts; nil: there are none
	Now        func() time.Time // nil: time.Now
	Logger     *slog.Logger     // nil: no log

	Budget         *Budget // of the node, for all its hubs; nil: one of 64 MiB for this hub
	ConnectionsMax int     // workers of all subscriptions, also those in line; 0: ConnectionsDefault

	// Webhook works for a subscription that has one, as its only worker, until ctx ends. It runs inside Run, which ends with its error. Its batches have no visibility timeout.
	Webhook func(ctx context.Context, def state.Subscription, w *Worker) error
}

// Cluster is what a Hub needs of a *cluster.Cluster.
type Cluster interface {
	Tag() string
	Changed() (*state.State, <-chan struct{})
	HasLeader() (bool, <-chan struct{})
	Barrier(ctx context.Context) error
}

// Hold is this node's hold on the task of a subscription: a *job.Task.
type Hold interface {
	Position() string
	Advance(position string)
	Count(acknowledged int64)
	Connected()
	Report(trouble error)
	Save(ctx context.Context) error
	Confirm(ctx context.Context) error
	Term(ctx context.Context) (uint64, error)
}

// Hub is all subscriptions of one open database on this node. Its methods may be called by any number of goroutines. They take names in any casing.
type Hub struct {
	o       Options
	numbers atomic.Uint64 // for the IDs of batches and workers
	running sync.WaitGroup

	mu          sync.Mutex // guards what follows, and what is marked so in run, Worker and flight
	closed      bool
	runs        map[uint64]*run     // by the ID of the subscription
	histories   map[uint64]*history // likewise; they outlast runs
	changed     chan struct{}       // closed and replaced when a run begins, and at Close
	connections int
}

// New returns a Hub that serves nothing until Run is called.
func New(o Options) *Hub {
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.Budget = cmp.Or(o.Budget, NewBudget(budgetDefault))
	o.ConnectionsMax = cmp.Or(o.ConnectionsMax, ConnectionsDefault)
	return &Hub{o: o, runs: map[uint64]*run{}, histories: map[uint64]*history{}, changed: make(chan struct{})}
}

// Close ends all workers and runs, and waits for the runs. It comes before the database is closed.
func (h *Hub) Close() {
	h.mu.Lock()
	h.closed = true
	for _, r := range h.runs {
		r.cancel()
	}
	h.announce()
	h.mu.Unlock()
	h.running.Wait()
}

func (h *Hub) announce() {
	close(h.changed)
	h.changed = make(chan struct{})
}

// Connect admits a worker, which has to be closed. It waits while the worker stands in line, and while this node owns the subscription but has not claimed it yet. ctx bounds only
// that. Errors: *MissingError, *InUseError, *ClosedError, *ElsewhereError, *InvalidError, and that of ctx.
func (h *Hub) Connect(ctx context.Context, name string, o WorkerOptions) (*Worker, error) {
	return h.connect(ctx, name, o, connected)
}

func (h *Hub) connect(ctx context.Context, name string, o WorkerOptions, kind workerKind) (*Worker, error) {
	if err := o.check(name); err != nil {
		return nil, err
	}
	r, err := h.awaitRun(ctx, name)
	if err != nil {
		return nil, err
	}
	w, err := r.admit(o, kind)
	if err != nil {
		return nil, err
	}
	select {
	case <-w.admitted:
		r.hold.Connected()
		return w, nil
	case <-w.done:
		return nil, w.Err()
	case <-ctx.Done():
		w.Close()
		return nil, ctx.Err()
	}
}

// Poll returns one batch for a worker without a connection. It is in flight until Hub.Ack or the visibility timeout. The strategy is Concurrent unless o names another one.
//
// Nil without an error is no batch: ctx has ended, or o.CloseWhenNoDocsLeft is set and nothing can be delivered right now. Errors are those of Connect.
func (h *Hub) Poll(ctx context.Context, name string, o WorkerOptions) (*Batch, error) {
	o.Strategy, o.MaxDocs = cmp.Or(o.Strategy, Concurrent), cmp.Or(o.MaxDocs, PollDocsDefault)
	var batch *Batch
	w, err := h.connect(ctx, name, o, polling)
	if err == nil {
		if batch, err = w.Next(ctx); err != nil {
			w.Close()
		}
	}
	if err != nil && (ctx.Err() != nil || isNoDocsLeft(err)) {
		return nil, nil
	}
	return batch, err
}

// Ack is Worker.Ack for whichever worker has the batch. It also has the errors of Connect.
func (h *Hub) Ack(ctx context.Context, name, batchID string, failed []Failure) error {
	r, err := h.runOfBatch(name, batchID)
	if err != nil {
		return err
	}
	return r.ack(ctx, nil, batchID, failed)
}

// Extend lets a batch be in flight for so long from now; 0 is the visibility timeout. For a batch without a timeout it changes nothing. Errors are those of Ack.
func (h *Hub) Extend(name, batchID string, by time.Duration) error {
	r, err := h.runOfBatch(name, batchID)
	if err != nil {
		return err
	}
	return r.extend(batchID, by)
}

// Drop ends the worker with an ID, or all if that is empty, and tells them not to connect again. It returns how many it were. A webhook is not dropped.
func (h *Hub) Drop(name, workerID string) (dropped int) {
	def, _ := h.definition(name)
	h.mu.Lock()
	defer h.mu.Unlock()
	r := h.runs[def.ID]
	if r == nil {
		return 0
	}
	for _, w := range r.everyone() {
		if w.kind != posting && (workerID == "" || w.o.ID == workerID) {
			w.end(&ClosedError{Name: def.Name, Reason: "the connection was dropped by request"})
			dropped++
		}
	}
	return dropped
}

// queryDatabase returns what a query is run on at this moment.
func (h *Hub) queryDatabase() query.Database {
	scripts, limits := h.o.DB.Scripts()
	return query.Database{Store: h.o.DB.Store(), Scripts: scripts, Limits: limits, Values: h.o.Values, Now: h.o.Now()}
}
