package schedule

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
)

// phaseWaiting is the phase of a run that is waiting for a backup slot on the node.
const waiting = "Waiting"

// task is one schedule while this node owns it.
type task struct {
	o      *Options
	def    state.Backup
	hold   Hold
	opened chan struct{} // closed after the first attempt to open the task
	wake   chan struct{} // capacity 1

	mu       sync.Mutex // guards the fields below
	runner   Runner     // nil until the task is open, and after it has ended
	broken   error      // why the task could not be opened
	status   Status
	told     string // fingerprint of the status last passed to ownership.Advance
	toldAt   time.Time
	ownSince time.Time // when the Runner was last seen without a running backup
	requests []request
	taken    int64         // operation of the last request taken from the queue
	delayBy  time.Duration // the delay for which the running backup was canceled
}

// request is a run that is waiting to start.
type request struct {
	kind      Kind
	operation int64
	scheduled bool
}

func newTask(o *Options, b state.Backup, hold Hold) *task {
	t := &task{o: o, def: b, hold: hold, opened: make(chan struct{}), wake: make(chan struct{}, 1)}
	t.status = ParseStatus(hold.Position(), b.ID).Follow(b, t.now())
	// a run in progress died with the previous owner, and is still due
	t.status.Node, t.status.Running = o.NodeTag, nil
	return t
}

func (t *task) now() time.Time { return t.o.Now().UTC() }

// run is the main loop of a task. It returns when ctx is done.
func (t *task) run(ctx context.Context) {
	runner, times := t.open(ctx)
	if runner == nil {
		return
	}
	var beside sync.WaitGroup
	beside.Go(func() { runner.Beside(ctx) })
	for ctx.Err() == nil {
		if r, at := t.next(times); r.kind == "" {
			t.sleep(ctx, at)
		} else if !t.do(ctx, runner, r) {
			t.sleep(ctx, t.now().Add(time.Second))
		}
	}
	beside.Wait()
	t.change(func(*Status) {
		for _, r := range t.requests {
			t.o.Operations.Cancel(r.operation)
		}
		t.requests, t.runner, t.toldAt = nil, nil, time.Time{}
	})
	runner.Close()
}

// open opens the task, and retries until it succeeds, since only a key or a setting may be missing.
// It returns a nil Runner if ctx is done first.
func (t *task) open(ctx context.Context) (Runner, definition.Timetable) {
	tell := sync.OnceFunc(func() { close(t.opened) })
	defer tell()
	for ctx.Err() == nil {
		runner, times, err := t.o.Open(t.def, t.hold.Confirm, t.madeByRunner)
		t.change(func(s *Status) {
			if t.runner, t.broken = runner, err; err != nil {
				t.fail(s, err)
			} else if s.Unopened {
				s.Error = nil
			}
			s.Unopened = err != nil
		})
		if tell(); err == nil {
			return runner, times
		}
		t.sleep(ctx, time.Time{})
	}
	return nil, definition.Timetable{}
}

// next returns the request to run now. If there is none, r is zero, and at is when the next backup
// is due.
func (t *task) next(times definition.Timetable) (r request, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.requests) > 0 {
		r, t.requests = t.requests[0], t.requests[1:]
		t.taken = r.operation
		return r, at
	}
	now := t.now()
	t.status.mindClock(now)
	kind, at := t.status.Next(times, now)
	if at.IsZero() || at.After(now) {
		return r, at
	}
	return request{kind: kind, operation: t.o.Operations.Reserve(), scheduled: true}, at
}

// sleep waits until the given time, which may be zero, but at most for sleepMax. It returns early
// if the task is woken.
func (t *task) sleep(ctx context.Context, until time.Time) {
	wait := sleepMax
	if !until.IsZero() {
		wait = min(wait, until.Sub(t.now()))
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-t.wake:
	case <-ctx.Done():
	}
}

// execute runs one request. It returns false if a scheduled backup could not start, in which case
// the backup remains due.
func (t *task) do(held context.Context, runner Runner, r request) (begun bool) {
	// Confirm ownership first: a process that was frozen may not know that another node has already
	// taken this backup.
	if t.hold.Confirm(held) == nil {
		// the operation records the error
		_ = t.o.Operations.Run(held, r.operation, r.kind, t.def.Name, func(ctx context.Context, report func(any)) (any, error) {
			begun = true
			return t.work(ctx, held, runner, r, report)
		})
	}
	if !begun {
		t.o.Operations.Cancel(r.operation)
	}
	return begun || !r.scheduled
}

// work is the body of an operation. It returns after the outcome is saved in the cluster, so that a
// client that waited for the operation sees the outcome on any node.
func (t *task) work(ctx, held context.Context, runner Runner, r request, report func(any)) (result any, err error) {
	run := Run{Kind: r.kind, OperationID: r.operation, Node: t.o.NodeTag, Started: t.now()}
	tell := func(p Progress) {
		report(p)
		t.mu.Lock()
		defer t.mu.Unlock()
		running := run
		running.Progress, t.status.Running = p, &running
	}
	tell(Progress{Phase: waiting})
	t.change(func(*Status) {})
	defer func() {
		t.change(func(s *Status) { s.Running, t.delayBy = nil, 0 })
		if err := t.hold.Save(held); err != nil && held.Err() == nil {
			t.o.Logger.Debug("failed to save the status of a backup task", "db", t.o.Database, "task", t.def.Name, "err", err)
		}
	}()
	switch r.kind {
	case Drill:
		tell(Progress{Phase: string(backup.StageDrill)})
		err := runner.Drill(ctx)
		return newestDrill(t.change(func(*Status) {}), run.Started), err
	case Verify:
		tell(Progress{Phase: string(Verify)})
		return t.verify(ctx, runner)
	default:
	}
	made, err := runner.Backup(ctx, r.kind == Full, func(p backup.Progress) { tell(progressOf(p)) })
	status := t.change(func(s *Status) {
		switch outcome := outcomeOf(made, err); {
		case outcome == complete || ctx.Err() == nil:
			t.settle(s, r, run, made, err)
		case t.delayBy > 0:
			s.DelayUntil, s.DelayedFrom = t.now().Add(t.delayBy), run.Started
			s.owe(r.kind, t.now())
		case held.Err() == nil && !t.o.Operations.IsClosing() && r.scheduled:
			// a user canceled the backup, so do not start it again
			s.serve(r.kind, t.now())
		}
	})
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return resultOf(made, status), err
}

func (t *task) verify(ctx context.Context, runner Runner) (Verification, error) {
	found, err := runner.Verify(ctx, 0)
	if ctx.Err() != nil {
		return Verification{}, ctx.Err()
	}
	if found.Time = t.now(); err != nil {
		found.Error = err.Error()
	}
	v := verificationOf(&found)
	t.change(func(s *Status) { s.Verification = &v })
	return v, err
}

// outcome classifies a backup by the number of targets in which it succeeded.
type outcome int

const (
	nowhere outcome = iota
	partial
	complete // even if the drill failed: another backup would not help, and drills have their own warning
)

func outcomeOf(r backup.Result, err error) outcome {
	switch {
	case err == nil:
		return complete
	case !slices.ContainsFunc(r.Targets, isMade):
		return nowhere
	case slices.ContainsFunc(r.Targets, func(t backup.TargetResult) bool { return !isMade(t) }):
		return partial
	}
	return complete
}

func isMade(t backup.TargetResult) bool { return t.Error == "" && t.Method != "" }

// recordBackup updates s for a finished backup, and schedules a retry if a scheduled one failed.
func (t *task) settle(s *Status, r request, run Run, made backup.Result, err error) {
	began, outcome := later(run.Started, made.Started), outcomeOf(made, err)
	if run.Duration = made.Duration; made.Full {
		run.Kind = Full
	}
	s.Last = &run
	if outcome == complete {
		s.serve(r.kind, began)
		s.Error, s.Failures = nil, 0
		t.hold.Count(1)
		return
	}
	if t.fail(s, err); !r.scheduled { // the requester gets the error, and there is no retry
		return
	}
	s.serve(r.kind, began)
	s.Failures++
	// Retry incrementally, so that the healthy targets do not get a full backup each time. A target
	// without a chain gets a full one anyway.
	if outcome == partial {
		r.kind = Incremental
	}
	s.owe(r.kind, t.now().Add(s.pause()))
}

// onRunnerBackup records a backup that the Runner took for the continuous log. The Runner retries
// those by itself.
func (t *task) madeByRunner(made backup.Result, err error) {
	if errors.Is(err, context.Canceled) || err == nil && len(made.Targets) == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	kind := Incremental
	if made.Full && !slices.ContainsFunc(made.Targets, func(t backup.TargetResult) bool { return t.Method != backup.MethodFull }) {
		kind = Full
	}
	t.settle(&t.status, request{kind: kind}, Run{Kind: kind, Node: t.o.NodeTag, Started: made.Started}, made, err)
}

func (t *task) fail(s *Status, err error) {
	if text := clip(err.Error()); s.Error == nil || s.Error.Message != text || !s.Unopened {
		s.Error = &Failure{At: t.now(), Node: t.o.NodeTag, Message: text}
	}
}

// updateStatus merges the Runner's status into t.status and calls update, with t.mu held. It passes
// the result to the ownership if it has changed significantly or saveEvery has passed, and returns
// the status to show.
func (t *task) change(to func(*Status)) Status {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &t.status
	var own *backup.Progress // set during a backup that the Runner started by itself
	if t.runner != nil {
		now := t.runner.Status()
		s.observe(now, t.now())
		own = now.Running
	}
	to(s)
	if news, now := s.news(), t.now(); news != t.told || now.Sub(t.toldAt).Abs() >= saveEvery {
		t.told, t.toldAt = news, now
		t.hold.Advance(s.position())
	}
	var failure error
	if f := s.Failure(t.now()); f != nil {
		failure = errors.New(f.Message)
	}
	t.hold.Report(failure) // cheap while the failure is unchanged
	shown := *s
	if s.Unopened {
		shown = s.Unattended(t.now(), true)
	}
	if own == nil || t.ownSince.IsZero() {
		t.ownSince = t.now()
	}
	if shown.Running == nil && own != nil {
		shown.Running = &Run{Kind: Incremental, Node: t.o.NodeTag, Started: t.ownSince, Progress: progressOf(*own)}
		if own.Full {
			shown.Running.Kind = Full
		}
	}
	return shown
}

// enqueue queues a run, and returns its operation ID, or 0 if the task has ended or is not open.
func (t *task) request(kind Kind) (operation int64, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.runner == nil {
		return 0, t.broken
	}
	if i := slices.IndexFunc(t.requests, func(r request) bool { return r.kind == kind }); i >= 0 {
		if t.o.Operations.IsWaiting(t.requests[i].operation) {
			return t.requests[i].operation, nil
		}
		t.requests = slices.Delete(t.requests, i, i+1)
	}
	operation = t.o.Operations.Reserve()
	t.requests = append(t.requests, request{kind: kind, operation: operation})
	select {
	case t.wake <- struct{}{}:
	default:
	}
	return operation, nil
}

func (t *task) delay(by time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	running := t.status.Running
	if running == nil || !running.Kind.isBackup() {
		return false
	}
	t.delayBy = by
	t.o.Operations.Cancel(running.OperationID)
	return true
}
