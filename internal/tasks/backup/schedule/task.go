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

// waiting is the phase of a run until its turn on the node has come.
const waiting = "Waiting"

// task is one schedule while this node holds it.
type task struct {
	o      *Options
	def    state.Backup
	hold   Hold
	opened chan struct{} // closed after the first attempt to open it
	wake   chan struct{} // capacity 1

	mu       sync.Mutex // guards what follows
	runner   Runner     // nil until it is open, and when it has ended
	broken   error      // why it is not open
	status   Status
	told     string // the news that the hold has
	toldAt   time.Time
	ownSince time.Time // when the Runner was last seen without a backup
	requests []request
	taken    int64         // the operation of the last one that has left the line
	delayBy  time.Duration // that the running backup was ended for
}

// request is a run that waits.
type request struct {
	kind      Kind
	operation int64
	scheduled bool
}

func newTask(o *Options, b state.Backup, hold Hold) *task {
	t := &task{o: o, def: b, hold: hold, opened: make(chan struct{}), wake: make(chan struct{}, 1)}
	t.status = ParseStatus(hold.Position(), b.ID).Follow(b, t.now())
	t.status.Node, t.status.Running = o.NodeTag, nil // if there was one, it has died with its owner, and is still due
	return t
}

func (t *task) now() time.Time { return t.o.Now().UTC() }

// run is the whole life of a task.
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

// open tries until it works, since a key or a setting may be all that is missing. The Runner is nil when ctx has ended.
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

// next returns what is to run now, else when something will be.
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

// sleep ends at a time, which may be zero, or earlier.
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

// do makes one run, and tells whether it has begun. What is scheduled stays due if not.
func (t *task) do(held context.Context, runner Runner, r request) (begun bool) {
	if t.hold.Confirm(held) == nil { // a process that was frozen may be the only one to think that the time has not had its backup
		_ = t.o.Operations.Run(held, r.operation, r.kind, t.def.Name, func(ctx context.Context, report func(any)) (any, error) { // the operation has the error
			begun = true
			return t.work(ctx, held, runner, r, report)
		})
	}
	if !begun {
		t.o.Operations.Cancel(r.operation)
	}
	return begun || !r.scheduled
}

// work is an operation. It ends after the cluster has its outcome, so whoever has waited for it finds that on any node.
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
			t.o.Logger.Debug("the status of a backup task is not saved yet", "db", t.o.Database, "task", t.def.Name, "err", err)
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
		case held.Err() == nil && !t.o.Operations.IsClosing() && r.scheduled: // somebody has canceled it, and does not want it to start over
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

// outcome says in how many targets a backup is.
type outcome int

const (
	nowhere outcome = iota
	partial
	complete // also when the drill after it has failed: another backup would not help, and that has its own warning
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

// settle notes a backup that has come to its end.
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
	if t.fail(s, err); !r.scheduled { // whoever asked is told
		return
	}
	s.serve(r.kind, began)
	s.Failures++
	if outcome == partial { // so the targets that work do not get a full backup at each retry. One without a chain gets one anyway
		r.kind = Incremental
	}
	s.owe(r.kind, t.now().Add(s.pause()))
}

// madeByRunner notes a backup that the continuous log has needed. The Runner repeats those by itself.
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

// change changes the status under the lock, adds what the Runner knows, gives the hold what is news, and returns the status.
func (t *task) change(to func(*Status)) Status {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &t.status
	var own *backup.Progress // of a backup that the Runner makes by itself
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
	t.hold.Report(failure) // which costs nothing while it stays the same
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

// request puts a run in line. The operation is 0 when the task has ended.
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
