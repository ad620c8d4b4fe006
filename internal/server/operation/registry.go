package operation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/changes"
)

// Work performs an operation. When ctx is canceled, it must return promptly with an error that
// wraps ctx.Err(). Values that it reports or returns must not be modified afterward. It may call
// report frequently, since only the last value is kept.
type Work func(ctx context.Context, report func(progress any)) (result any, err error)

// Options configures a Registry. All fields are required.
type Options struct {
	Now    func() time.Time
	Logger *slog.Logger
	FS     vfs.FS
	Path   string // the file for the upper bound of the issued IDs
	// Memory gives each operation an account, in its context. It may be nil.
	Memory *memory.Budget
	// ErrorText returns the text to log for a failed operation. It must not block. If it is nil, the
	// whole message is logged.
	ErrorText func(database string, err error) string
}

// Registry tracks the operations of one node. It is safe for concurrent use.
type Registry struct {
	errorText func(database string, err error) string // may be nil

	now     func() time.Time
	log     *slog.Logger
	ids     *idSequence
	memory  *memory.Budget
	running sync.WaitGroup

	mu          sync.Mutex              // guards the fields below; never held while a Work runs
	reserved    []reservation           // oldest first
	active      map[ID]*activeOperation // running operations
	finished    []Status                // ordered by end time
	subscribers map[string]*changes.Hub // by database, for the databases that have subscribers
	closed      bool
}

// reservation is an ID that was issued for a future operation of a database.
type reservation struct {
	id       ID
	database string
	refusal  *Status // set by Refuse
}

// activeOperation is a running operation.
type activeOperation struct {
	status Status
	cancel context.CancelFunc
}

// New returns an empty registry.
func New(o Options) *Registry {
	return &Registry{
		errorText: o.ErrorText,
		memory:    o.Memory,
		now:       o.Now, log: o.Logger, active: map[ID]*activeOperation{},
		ids:         &idSequence{opts: o, position: o.Now().UnixMilli()},
		subscribers: map[string]*changes.Hub{},
	}
}

// Reserve issues an ID for an operation of database that will be started later with StartWithID or
// Run.
func (r *Registry) Reserve(database string) ID {
	id := r.ids.next()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.reserved) >= reservedMax {
		r.reserved = slices.Delete(r.reserved, 0, 1)
	}
	r.reserved = append(r.reserved, reservation{id: id, database: database})
	return id
}

func (r *Registry) findReservationLocked(database string, id ID) int {
	return slices.IndexFunc(r.reserved, func(v reservation) bool { return v.id == id && v.database == database })
}

// Refuse records that the request which was to start the reserved id has failed with err. Status then
// reports the operation as Faulted, so that no client keeps waiting for it. A later request can still use
// the ID. Refuse does nothing if the ID is not reserved.
func (r *Registry) Refuse(id ID, spec Spec, err error) {
	r.mu.Lock()
	i := r.findReservationLocked(spec.Database, id)
	if i >= 0 {
		now := r.now()
		r.reserved[i].refusal = &Status{ID: id, Spec: spec, State: Faulted, StartedAt: now, EndedAt: now, Err: err}
	}
	r.mu.Unlock()
	if i >= 0 {
		r.notify(spec.Database, id)
	}
}

// Start runs an operation in a new goroutine. The operation outlives the request that started it;
// only Kill and Close cancel it.
//
// Start returns a *BusyError if too many operations are running, and an error of kind
// fault.Unavailable after Close.
func (r *Registry) Start(spec Spec, work Work) (ID, error) {
	id, err := r.start(spec, work)
	if err == nil {
		r.notify(spec.Database, id)
	}
	return id, err
}

// start is the part of Start that holds r.mu. Start notifies the subscribers after the lock is
// released.
func (r *Registry) start(spec Spec, work Work) (ID, error) {
	id := r.ids.next()
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.checkCanStartLocked(); err != nil {
		return 0, err
	}
	r.startLocked(id, spec, work)
	return id, nil
}

// StartWithID is like Start, but uses an ID that Reserve issued for the same database. It returns
// an error of kind fault.Conflict if the ID was not reserved or is already used.
func (r *Registry) StartWithID(id ID, spec Spec, work Work) error {
	err := r.startWithID(id, spec, work)
	if err == nil {
		r.notify(spec.Database, id)
	}
	return err
}

// startWithID is the part of StartWithID that holds r.mu.
func (r *Registry) startWithID(id ID, spec Spec, work Work) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.claimLocked(id, spec.Database); err != nil {
		return err
	}
	r.startLocked(id, spec, work)
	return nil
}

// claimLocked consumes the reservation of id for an operation that is about to start.
func (r *Registry) claimLocked(id ID, database string) error {
	if err := r.checkCanStartLocked(); err != nil {
		return err
	}
	i := r.findReservationLocked(database, id)
	if i < 0 {
		return IDTaken(id)
	}
	r.reserved = slices.Delete(r.reserved, i, i+1)
	return nil
}

// Run is like StartWithID, but runs work in the caller's goroutine, and also cancels it when ctx is
// canceled. By the time Run returns the outcome, Status reports the same outcome.
func (r *Registry) Run(ctx context.Context, id ID, spec Spec, work Work) (result any, err error) {
	ctx, op, err := r.beginInline(ctx, id, spec)
	if err != nil {
		return nil, err
	}
	defer r.running.Done()
	r.notify(spec.Database, id)
	return r.run(ctx, op, work)
}

// beginInline claims the reserved id, and registers an operation that Run executes in its caller's
// goroutine. If it succeeds, Run must call r.running.Done.
func (r *Registry) beginInline(ctx context.Context, id ID, spec Spec) (context.Context, *activeOperation, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.claimLocked(id, spec.Database); err != nil {
		return nil, nil, err
	}
	r.running.Add(1)
	ctx, op := r.beginLocked(ctx, id, spec)
	return ctx, op, nil
}

func (r *Registry) checkCanStartLocked() error {
	if r.closed {
		return fault.Errorf(fault.Unavailable, "the server is shutting down: no new operations can start")
	}
	if len(r.active) >= runningMax {
		return &BusyError{Running: len(r.active)}
	}
	return nil
}

// startLocked registers an operation with beginLocked, and runs its work in a new goroutine.
func (r *Registry) startLocked(id ID, spec Spec, work Work) {
	ctx, op := r.beginLocked(context.Background(), id, spec)
	r.running.Go(func() { _, _ = r.run(ctx, op, work) })
}

// beginLocked registers an operation as running, and returns its cancelable context. The caller
// then runs the work.
func (r *Registry) beginLocked(ctx context.Context, id ID, spec Spec) (context.Context, *activeOperation) {
	ctx, cancel := context.WithCancel(ctx)
	op := &activeOperation{status: Status{ID: id, Spec: spec, StartedAt: r.now()}, cancel: cancel}
	r.active[id] = op
	return ctx, op
}

// run calls work, records the outcome, and notifies subscribers.
func (r *Registry) run(ctx context.Context, op *activeOperation, work Work) (result any, err error) {
	defer op.cancel()
	defer cpulabel.Restore(ctx)
	name := fmt.Sprintf("%s %d", op.status.Kind, op.status.ID)
	ctx = cpulabel.Set(ctx, cpulabel.Operation, op.status.Database, name)
	// An operation inside a request shares its account, so that it cannot wait for the request.
	if memory.FromContext(ctx) == nil {
		account := r.memory.Open(memory.Holder{Kind: memory.Job, Database: op.status.Database, Name: "operation " + name})
		defer account.Close()
		ctx = memory.NewContext(ctx, account)
	}
	result, err = runRecovering(ctx, work, func(progress any) { r.report(op, progress) })
	r.finish(op, result, err)
	r.notify(op.status.Database, op.status.ID)
	return result, err
}

// runRecovering calls work, and converts a panic into a *PanicError.
func runRecovering(ctx context.Context, work Work, report func(any)) (result any, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{Value: v, Stack: debug.Stack()}
		}
	}()
	return work(ctx, report)
}

func (r *Registry) report(op *activeOperation, progress any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	op.status.Progress = progress
}

// finish records the outcome of an operation, and moves it from r.active to r.finished.
func (r *Registry) finish(op *activeOperation, result any, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &op.status
	switch {
	case err == nil:
		s.State, s.Result = Completed, result
	case errors.Is(err, context.Canceled):
		s.State, s.Err = Canceled, err
	default:
		s.State, s.Err = Faulted, err
		r.logFailureLocked(s)
	}
	s.EndedAt, s.Cancelling = r.now(), false
	delete(r.active, s.ID)
	r.finished = append(r.finished, *s)
	r.pruneLocked()
}

// logFailureLocked logs a failed operation, because its status may never be requested.
func (r *Registry) logFailureLocked(s *Status) {
	level := slog.LevelWarn
	if kind := fault.Of(s.Err); kind == fault.Internal || kind == fault.Corrupt {
		level = slog.LevelError
	}
	log := r.log
	if p, ok := errors.AsType[*PanicError](s.Err); ok {
		log = log.With("stack", string(p.Stack))
	}
	text := s.Err.Error()
	if r.errorText != nil {
		text = r.errorText(s.Database, s.Err)
	}
	log.Log(context.Background(), level, "operation failed", "operation", int64(s.ID), "operation_kind", s.Kind, "db",
		s.Database, "err", text)
}

// pruneLocked drops the finished operations that exceed finishedRetention or finishedMax.
func (r *Registry) pruneLocked() {
	expired := max(0, len(r.finished)-finishedMax)
	now := r.now()
	for expired < len(r.finished) && now.Sub(r.finished[expired].EndedAt) > finishedRetention {
		expired++
	}
	r.finished = slices.Delete(r.finished, 0, expired)
}

// ForgetFinished drops the statuses of all finished operations.
func (r *Registry) ForgetFinished() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.finished = nil
}

// Status returns the status of an operation of database, or of the server if database is empty. An
// ID that is only reserved is reported as InProgress. Status returns a *MissingError if there is no
// such operation, or it finished too long ago.
func (r *Registry) Status(database string, id ID) (Status, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pruneLocked()
	if op, ok := r.active[id]; ok && op.status.Database == database {
		return op.status, nil
	}
	if i := slices.IndexFunc(r.finished, func(s Status) bool { return s.ID == id && s.Database == database }); i >= 0 {
		return r.finished[i], nil
	}
	if i := r.findReservationLocked(database, id); i >= 0 {
		if refusal := r.reserved[i].refusal; refusal != nil {
			return *refusal, nil
		}
		return Status{ID: id, Database: database}, nil
	}
	return Status{}, &MissingError{ID: id}
}

// List returns the running and retained operations of database, ordered by ID.
func (r *Registry) List(database string) []Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pruneLocked()
	var list []Status
	for _, a := range r.active {
		if a.status.Database == database {
			list = append(list, a.status)
		}
	}
	for _, s := range r.finished {
		if s.Database == database {
			list = append(list, s)
		}
	}
	slices.SortFunc(list, func(a, b Status) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// Kill cancels the context of an operation. Its state becomes Canceled once the work notices,
// unless it completes first. Kill has no effect on a finished operation. An ID that is only
// reserved becomes Canceled, and can no longer be used. Like Status, Kill returns a *MissingError
// for an unknown ID.
func (r *Registry) Kill(database string, id ID) error {
	ended, err := r.kill(database, id)
	if ended {
		r.notify(database, id)
	}
	return err
}

// kill implements Kill. It reports whether the call itself ended the operation, which is the case
// for a reserved ID.
func (r *Registry) kill(database string, id ID) (ended bool, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if op, ok := r.active[id]; ok && op.status.Database == database {
		op.status.Cancelling = true
		op.cancel()
		return false, nil
	}
	if i := r.findReservationLocked(database, id); i >= 0 {
		r.reserved = slices.Delete(r.reserved, i, i+1)
		now := r.now()
		r.finished = append(r.finished, Status{
			ID: id, Database: database, State: Canceled, StartedAt: now, EndedAt: now, Err: context.Canceled,
		})
		return true, nil
	}
	if slices.ContainsFunc(r.finished, func(s Status) bool { return s.ID == id && s.Database == database }) {
		return false, nil
	}
	return false, &MissingError{ID: id}
}

// Close cancels all operations and waits for them. Their statuses remain available. Close is
// idempotent.
func (r *Registry) Close() {
	r.mu.Lock()
	r.closed = true
	for _, op := range r.active {
		op.cancel()
	}
	r.mu.Unlock()
	r.running.Wait()
}
