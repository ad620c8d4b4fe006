package schedule

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
)

// Options is what a Set needs. All are required.
type Options struct {
	Database, NodeTag string
	Now               func() time.Time
	Logger            *slog.Logger
	Operations        Operations
	// Open returns what makes the backups of a schedule, and when they are due. onBackup is told of those that the Runner makes by itself.
	Open func(b state.Backup, confirm func(context.Context) error, onBackup func(backup.Result, error)) (Runner, definition.Timetable, error)
	// Sweep releases what tasks have left in the database, but for those to keep.
	Sweep func(ctx context.Context, keep func(id uint64) bool) error
}

// Operations are the node's, of one database.
type Operations interface {
	Reserve() int64
	// Run does work as the operation with a reserved ID. It returns an error without calling work if that was canceled before, or if too many run.
	Run(ctx context.Context, id int64, kind Kind, task string, work func(ctx context.Context, report func(any)) (any, error)) error
	Cancel(id int64)
	// IsClosing tells whether the node cancels all operations, because it stops.
	IsClosing() bool
	// IsWaiting tells whether a reserved ID can still be run.
	IsWaiting(id int64) bool
}

// Hold is this node's hold on a task: a *job.Task.
type Hold interface {
	Position() string
	Advance(position string)
	Count(n int64)
	Report(err error)
	Confirm(ctx context.Context) error
	Save(ctx context.Context) error
}

// Set is the backup tasks of one open database. Its methods may be called by any number of goroutines.
type Set struct {
	o       Options
	closing context.Context //nolint:containedctx // ends one-time backups and sweeps, which no caller waits for
	close   context.CancelFunc
	running sync.WaitGroup // of those

	mu      sync.Mutex // guards what follows
	held    map[uint64]*task
	changed chan struct{} // closed, and replaced, when held or busy changes
	busy    bool          // a sweep goes on, and no task may begin
	swept   []uint64      // what the last sweep has kept; nil: there was none since a task ran
}

// New returns a Set in which no task runs.
func New(o Options) *Set {
	s := &Set{o: o, held: map[uint64]*task{}, changed: make(chan struct{})}
	s.closing, s.close = context.WithCancel(context.Background())
	return s
}

// Close ends one-time backups, and waits for them. It comes before the database is closed.
func (s *Set) Close() {
	s.mu.Lock()
	s.close()
	s.mu.Unlock()
	s.running.Wait()
}

// Run follows a schedule until ctx ends. It begins when the Run before with the same ID has returned, as after a change of the name.
func (s *Set) Run(ctx context.Context, b state.Backup, hold Hold) error {
	t := newTask(&s.o, b, hold)
	err := s.await(ctx, func() bool {
		if s.busy || s.held[b.ID] != nil {
			return false
		}
		s.held[b.ID], s.swept = t, nil
		s.ring()
		return true
	})
	if err != nil {
		return err
	}
	t.run(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.held, b.ID)
	s.ring()
	return nil
}

func (s *Set) ring() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// await calls isDone under the lock, at once and after each change, until it is true.
func (s *Set) await(ctx context.Context, isDone func() bool) error {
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

// Start has a task run now, and returns the ID of the operation. If another one runs, it waits in line, where requests of one kind share an operation. Start itself waits until this node
// holds the task with that etag, or a later one: it may have been defined a moment ago. Errors: *NotHeldError, and why the task cannot be opened.
func (s *Set) Start(ctx context.Context, id, etag uint64, kind Kind) (int64, error) {
	var t *task
	for ended := t; ; ended = t {
		err := s.await(ctx, func() bool {
			t = s.held[id]
			return t != nil && t != ended && t.def.Etag >= etag
		})
		if err == nil {
			select {
			case <-t.opened:
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		if err != nil {
			return 0, &NotHeldError{Node: s.o.NodeTag}
		}
		if operation, err := t.request(kind); operation != 0 || err != nil {
			return operation, err
		}
	}
}

// IsInLine tells whether an operation is one that Start has returned, and that has not ended.
func (s *Set) IsInLine(operation int64) bool {
	s.mu.Lock()
	held := slices.Collect(maps.Values(s.held))
	s.mu.Unlock()
	return slices.ContainsFunc(held, func(t *task) bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.taken == operation || slices.ContainsFunc(t.requests, func(r request) bool { return r.operation == operation })
	})
}

// Delay ends the backup that a task is making, and has it made again after some time. It is false if there is none.
func (s *Set) Delay(id uint64, by time.Duration) bool {
	t := s.find(id)
	return t != nil && t.delay(by)
}

// Status returns how a task stands right now, if this node holds it. It saves that where it is news.
func (s *Set) Status(id uint64) (Status, bool) {
	if t := s.find(id); t != nil {
		return t.change(func(*Status) {}), true
	}
	return Status{}, false
}

func (s *Set) find(id uint64) *task {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.held[id]
}

// Keep releases the journals and tombstones that are held for tasks, but for those that run and those with these IDs. It does not wait, and costs nothing while they stay the same.
func (s *Set) Keep(ids []uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	keep := slices.AppendSeq(append([]uint64{0}, ids...), maps.Keys(s.held)) // 0 is that of one-time backups
	slices.Sort(keep)
	if keep = slices.Compact(keep); s.busy || slices.Equal(keep, s.swept) || s.closing.Err() != nil {
		return
	}
	s.busy = true
	s.running.Go(func() {
		err := s.o.Sweep(s.closing, func(id uint64) bool { return slices.Contains(keep, id) })
		if err != nil {
			s.o.Logger.Debug("what a former backup task holds is not released yet", "db", s.o.Database, "err", err)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.busy = false; err == nil {
			s.swept = keep
		}
		s.ring()
	})
}

// Once begins a full backup that belongs to no task, as the operation with a reserved ID. It closes the Runner.
func (s *Set) Once(operation int64, r Runner) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing.Err() != nil {
		s.o.Operations.Cancel(operation)
		r.Close()
		return
	}
	s.running.Go(func() {
		defer r.Close()
		err := s.o.Operations.Run(s.closing, operation, Full, "one-time backup", func(ctx context.Context, report func(any)) (any, error) {
			report(Progress{Phase: waiting})
			result, err := r.Backup(ctx, true, func(p backup.Progress) { report(progressOf(p)) })
			var status Status
			status.observe(r.Status(), s.o.Now())
			return resultOf(result, status), err
		})
		if err != nil {
			s.o.Operations.Cancel(operation) // in case it has not begun
		}
	})
}

// NotHeldError reports a task that its owner has not begun to run.
type NotHeldError struct{ Node string }

// Kind implements the fault package's contract.
func (e *NotHeldError) Kind() fault.Kind { return fault.Unavailable }

func (e *NotHeldError) Error() string {
	return fmt.Sprintf("node %s owns the backup task, but has not started it yet: check that the cluster has a leader, and try again", e.Node)
}
