package schedule

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
)

// Options holds the dependencies of a Set. All fields are required.
type Options struct {
	Database, NodeTag string
	Now               func() time.Time
	Logger            *slog.Logger
	Operations        Operations
	// Open returns the Runner and the timetable of the task defined by b. It gets two functions for
	// the Runner: confirm, which returns nil only if this node still owns the task, and onBackup,
	// which must be called for each backup that the Runner starts by itself.
	Open func(b state.Backup, confirm func(context.Context) error, onBackup func(backup.Result, error)) (Runner, backupdef.Timetable, error)
	// Sweep releases each task's holds and state in the database, unless keep returns true for the
	// task.
	Sweep func(ctx context.Context, keep func(id uint64) bool) error
}

// Operations is the node's registry of operations, restricted to one database.
type Operations interface {
	// Reserve returns the ID for an operation that will be run later.
	Reserve() int64
	// Run calls work as the operation with a reserved ID. task is the name of the backup task, and
	// work calls report to publish its progress. Run returns an error without calling work if the
	// operation was already canceled, or if too many are running.
	Run(ctx context.Context, id int64, kind Kind, task string, work func(ctx context.Context, report func(any)) (any, error)) error
	Cancel(id int64)
	// IsClosing reports whether the node is canceling all operations because it is shutting down.
	IsClosing() bool
	// IsReserved reports whether an ID is reserved, and its operation can still be run.
	IsReserved(id int64) bool
}

// Ownership is this node's ownership of a task. *job.Task implements it, and documents the methods
// in full. The position is the encoded Status: Position returns the latest one, Advance replaces
// it, and Save waits until the cluster has committed it. Count adds to the number of completed
// backups, Report marks the task as failing or healthy, and Confirm returns nil only if this node
// still owns the task.
type Ownership interface {
	Position() string
	Advance(position string)
	AddProcessed(n int64)
	Report(err error)
	Confirm(ctx context.Context) error
	Save(ctx context.Context) error
}

// Set holds the backup tasks of one open database. It is safe for concurrent use.
type Set struct {
	options  Options
	closeCtx context.Context //nolint:containedctx // ends one-time backups and sweeps, which no caller waits for
	cancel   context.CancelFunc
	running  sync.WaitGroup // one-time backups and sweeps
	// oneTimeSlot lets one-time backups take turns, because their drills share a directory.
	oneTimeSlot chan struct{}

	mu sync.Mutex // guards the fields below
	// ownedTasks holds the tasks that this node is running, by ID.
	ownedTasks      map[uint64]*task
	changed         chan struct{} // closed and replaced when ownedTasks or sweeping changes
	sweeping        bool          // a sweep is running, and no task may start
	lastKeptTaskIDs []uint64      // the IDs that the last sweep kept; nil if a task has started since
}

// New returns a Set with no running tasks.
func New(o Options) *Set {
	s := &Set{options: o, ownedTasks: map[uint64]*task{}, changed: make(chan struct{})}
	s.oneTimeSlot = make(chan struct{}, 1)
	s.closeCtx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Close cancels one-time backups and waits for them. Call it before the database is closed.
func (s *Set) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.running.Wait()
}

// Run runs the backup task defined by b until ctx is done. It first waits for a running sweep, and
// for any earlier Run with the same task ID to return; such a Run can still be active after a task
// was renamed.
func (s *Set) Run(ctx context.Context, b state.Backup, ownership Ownership) error {
	t := newTask(&s.options, b, ownership)
	err := s.waitUntil(ctx, func() bool {
		if s.sweeping || s.ownedTasks[b.ID] != nil {
			return false
		}
		s.ownedTasks[b.ID], s.lastKeptTaskIDs = t, nil
		s.notifyLocked()
		return true
	})
	if err != nil {
		return err
	}
	t.run(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.ownedTasks, b.ID)
	s.notifyLocked()
	return nil
}

func (s *Set) notifyLocked() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// waitUntil calls isDone with s.mu held, immediately and after each change, until it returns true.
func (s *Set) waitUntil(ctx context.Context, isDone func() bool) error {
	for {
		s.mu.Lock()
		done, changed := isDone(), s.changed
		s.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Start requests an immediate run of a task, and returns the ID of its operation. If another run is
// in progress the request is queued, and queued requests of the same kind share one operation.
//
// The task may have been defined or changed a moment ago, so Start waits until this node runs a
// version of its definition whose state.Backup.Etag is at least definitionEtag. If the node stops
// running that version before the request is queued, Start waits until it runs the task again. It
// returns an error of kind fault.Unavailable if ctx ends first, or the reason why the task cannot
// be opened.
func (s *Set) Start(ctx context.Context, taskID, definitionEtag uint64, kind Kind) (int64, error) {
	var t *task
	for previous := t; ; previous = t {
		err := s.waitUntil(ctx, func() bool {
			t = s.ownedTasks[taskID]
			return t != nil && t != previous && t.def.Etag >= definitionEtag
		})
		if err == nil {
			select {
			case <-t.opened:
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		if err != nil {
			return 0, NotStartedError(s.options.NodeTag)
		}
		if operation, err := t.enqueue(kind); operation != 0 || err != nil {
			return operation, err
		}
	}
}

// IsPending reports whether an operation that Start returned is still queued, or is the last one
// that a task took from its queue. The latter may be about to start, running, or already finished.
func (s *Set) IsPending(operation int64) bool {
	s.mu.Lock()
	owned := slices.Collect(maps.Values(s.ownedTasks))
	s.mu.Unlock()
	return slices.ContainsFunc(owned, func(t *task) bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.lastDequeued == operation || slices.ContainsFunc(t.requests, func(r request) bool { return r.operation == operation })
	})
}

// Delay cancels the running backup of a task, and schedules it again after the given duration. It
// returns false if no backup is running.
func (s *Set) Delay(taskID uint64, delay time.Duration) bool {
	t := s.ownedTask(taskID)
	return t != nil && t.delay(delay)
}

// Status returns the current status of a task, if this node owns it. It also saves the status if
// that is due; see task.updateStatus.
func (s *Set) Status(taskID uint64) (Status, bool) {
	if t := s.ownedTask(taskID); t != nil {
		return t.updateStatus(func(*Status) {}), true
	}
	return Status{}, false
}

func (s *Set) ownedTask(taskID uint64) *task {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ownedTasks[taskID]
}

// ReleaseExcept releases the journals and tombstones held for all tasks except the running tasks
// and the tasks in taskIDs. This is called a sweep. It works in the background, and does nothing
// while the set of kept tasks is unchanged.
func (s *Set) ReleaseExcept(taskIDs []uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	keep := slices.AppendSeq(append([]uint64{0}, taskIDs...), maps.Keys(s.ownedTasks)) // one-time backups have the ID 0
	slices.Sort(keep)
	if keep = slices.Compact(keep); s.sweeping || slices.Equal(keep, s.lastKeptTaskIDs) || s.closeCtx.Err() != nil {
		return
	}
	s.sweeping = true
	s.running.Go(func() {
		err := s.options.Sweep(s.closeCtx, func(id uint64) bool { return slices.Contains(keep, id) })
		if err != nil {
			s.options.Logger.Debug("failed to release the holds of a former backup task", "db", s.options.Database, "err", err)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.sweeping = false; err == nil {
			s.lastKeptTaskIDs = keep
		}
		s.notifyLocked()
	})
}

// RunOnce starts a one-time full backup in the background, as the operation with a reserved ID. It
// takes ownership of r, and closes it when the backup has ended or cannot start.
func (s *Set) RunOnce(operation int64, r Runner) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closeCtx.Err() != nil {
		s.options.Operations.Cancel(operation)
		r.Close()
		return
	}
	s.running.Go(func() {
		defer r.Close()
		err := s.options.Operations.Run(s.closeCtx, operation, Full, "one-time backup", func(ctx context.Context, report func(any)) (any, error) {
			report(Progress{Phase: phaseWaiting})
			select {
			case s.oneTimeSlot <- struct{}{}:
				defer func() { <-s.oneTimeSlot }()
			case <-ctx.Done():
				return nil, ctx.Err()
			}
			result, err := r.Backup(ctx, true, func(p backup.Progress) { report(convertProgress(p)) })
			var status Status
			status.mergeRunnerStatus(r.Status(), s.options.Now())
			return newResult(result, status), err
		})
		if err != nil {
			s.options.Operations.Cancel(operation) // in case it never started
		}
	})
}

// NotStartedError returns the error for a backup task that its owner has not started yet.
func NotStartedError(node string) error {
	return fault.Errorf(fault.Unavailable,
		"node %s owns the backup task, but has not started it yet: check that the cluster has a leader, and try again",
		node)
}
