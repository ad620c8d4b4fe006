package subscription

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/cores"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// Options configures a Hub. DB, DatabaseID and Cluster are required.
type Options struct {
	DB         *database.DB
	DatabaseID string // the database's ID in the cluster state
	Cluster    Cluster
	Replicas   feed.Replicas               // nil if there are no other replicas
	Values     query.CompareExchangeValues // for cmpxchg() in scripts; may be nil
	Now        func() time.Time            // defaults to time.Now
	Logger     *slog.Logger                // nil disables logging

	Memory *memory.Budget // of the node; nil means no limit
	// ConnectionsMax limits the workers of all subscriptions, including those on standby but not
	// webhooks; 0 means ConnectionsDefault.
	ConnectionsMax int
	// Processors scales the rate of small batches above which subscriptions pause; 0 means the
	// number of processors that the process can use.
	Processors int

	// Webhook acts as the only worker of a subscription that has a webhook, until ctx is canceled.
	// It runs inside Run, which returns its error. Its batches have no visibility timeout.
	Webhook func(ctx context.Context, def state.Subscription, w *Worker) error
}

// Cluster is the subset of *cluster.Cluster that a Hub uses.
type Cluster interface {
	Tag() string
	Changed() (*state.State, <-chan struct{})
	HasLeader() (bool, <-chan struct{})
	Barrier(ctx context.Context) error
}

// Task is the subset of *job.Task that a subscription uses. Advance sets the position, and Save
// waits until the cluster has committed it. Count adds to the number of processed documents,
// Connected records that a worker was accepted, and Report marks the task as failing. Confirm
// checks that this node still owns the task; it is unrelated to the confirmation of a batch. Term
// returns the owner's term.
type Task interface {
	Position() string
	Advance(position string)
	AddProcessed(acknowledged int64)
	Connected()
	Report(err error)
	Save(ctx context.Context) error
	Confirm(ctx context.Context) error
	Term(ctx context.Context) (uint64, error)
}

// Hub serves all subscriptions of one open database on this node. It is unrelated to the hub of hub
// and sink replication. It is safe for concurrent use. Subscription names are case-insensitive.
type Hub struct {
	opts   Options
	nextID atomic.Uint64 // counter for batch and worker IDs
	// running counts the calls of Run that Close waits for.
	running sync.WaitGroup
	routers routers
	buffers bufferPool
	pacer   pacer

	mu        sync.Mutex // guards the fields below, and the marked fields of run, Worker and delivery
	closed    bool
	runs      map[uint64]*run     // by subscription ID
	histories map[uint64]*history // by subscription ID; kept across runs
	changed   chan struct{}       // closed and replaced when a run starts, and by Close
	// connections is the number of workers that count against Options.ConnectionsMax.
	connections int
}

// New returns a Hub that serves nothing until Run is called.
func New(o Options) *Hub {
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.ConnectionsMax = cmp.Or(o.ConnectionsMax, ConnectionsDefault)
	o.Processors = cmp.Or(o.Processors, cores.Count())
	return &Hub{
		opts: o, pacer: pacer{processors: o.Processors},
		runs: map[uint64]*run{}, histories: map[uint64]*history{}, changed: make(chan struct{}),
	}
}

// Close ends all workers and runs, and waits for the runs. It must be called before the database is
// closed.
func (h *Hub) Close() {
	h.mu.Lock()
	h.closed = true
	for _, r := range h.runs {
		r.cancel()
	}
	h.broadcastLocked()
	h.mu.Unlock()
	h.running.Wait()
}

func (h *Hub) broadcastLocked() {
	close(h.changed)
	h.changed = make(chan struct{})
}

// Connect admits a worker, which the caller must close. It blocks while the worker is on standby,
// and while the subscription is assigned to this node but Run has not started yet. ctx limits only
// that wait.
//
// Connect returns a *NotFoundError, *InUseError, *ClosedError, *NotOwnerError or *InvalidError, or
// ctx.Err().
func (h *Hub) Connect(ctx context.Context, name string, o WorkerOptions) (*Worker, error) {
	return h.connect(ctx, name, o, kindConnected)
}

func (h *Hub) connect(ctx context.Context, name string, o WorkerOptions, kind workerKind) (*Worker, error) {
	if err := o.validate(name); err != nil {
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
	case <-w.accepted:
		r.task.Connected()
		return w, nil
	case <-w.done:
		return nil, w.Err()
	case <-ctx.Done():
		w.Close()
		return nil, ctx.Err()
	}
}

// Ack is like Worker.Ack, for whichever worker has the batch, unless that worker is a webhook. It
// can also return the errors of Connect.
func (h *Hub) Ack(ctx context.Context, name, batchID string, failed []Failure) error {
	r, err := h.lookupBatchRun(name, batchID)
	if err != nil {
		return err
	}
	return r.ackAndWait(ctx, nil, batchID, failed)
}

// Extend restarts the visibility timeout of a batch with the given duration; 0 means the full
// timeout. It has no effect on a batch without a timeout. It returns the same errors as Ack.
func (h *Hub) Extend(name, batchID string, duration time.Duration) error {
	r, err := h.lookupBatchRun(name, batchID)
	if err != nil {
		return err
	}
	return r.extend(batchID, duration)
}

// Drop ends the worker with the given ID, or all workers if the ID is empty, with an error whose
// CanReconnect is false. It returns the number of workers ended. A webhook is never dropped.
func (h *Hub) Drop(name, workerID string) (dropped int) {
	def, _ := h.definition(name)
	h.mu.Lock()
	defer h.mu.Unlock()
	r := h.runs[def.ID]
	if r == nil {
		return 0
	}
	for _, w := range r.allWorkersLocked() {
		if w.kind != kindWebhook && (workerID == "" || w.opts.ID == workerID) {
			w.endLocked(&ClosedError{Name: def.Name, Reason: "the connection was dropped by request"})
			dropped++
		}
	}
	return dropped
}

// queryDatabase returns the environment for running a query now.
func (h *Hub) queryDatabase() query.Database {
	scripts, limits := h.opts.DB.Scripts()
	return query.Database{Store: h.opts.DB.Store(), Scripts: scripts, ScriptLimits: limits, CompareExchange: h.opts.Values, Now: h.opts.Now()}
}
