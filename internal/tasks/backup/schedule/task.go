package schedule

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
)

// phaseWaiting is the phase of a run that is waiting because the node limits how many backups and
// drills run at once; see slotRunner.
const phaseWaiting = "Waiting"

// task is one backup task while this node owns it.
type task struct {
	options   *Options
	def       state.Backup
	ownership Ownership
	opened    chan struct{} // closed after the first attempt to open the task, whether or not it succeeded
	wake      chan struct{} // signals a new request; capacity 1

	mu               sync.Mutex // guards the fields below
	runner           Runner     // nil until the task is open, and after it has ended
	openErr          error      // why the task could not be opened
	status           Status
	savedFingerprint string // fingerprint of the status last passed to ownership.Advance
	// savedAt is when the status was last passed to ownership.Advance. Setting it to zero makes the
	// next updateStatus pass the status on.
	savedAt time.Time
	// when the Runner was last seen idle; approximates the start of a backup that it started by
	// itself
	runnerIdleAt time.Time
	requests     []request
	lastDequeued int64         // operation of the last request taken from the queue
	delayBy      time.Duration // set by Set.Delay when it cancels the running backup: how long to postpone it
}

// request is a run that is waiting to start.
type request struct {
	kind      Kind
	operation int64
	// scheduled is true if the timetable or a retry caused the run, and false if a user or the
	// Runner started it.
	scheduled bool
}

func newTask(o *Options, b state.Backup, ownership Ownership) *task {
	t := &task{options: o, def: b, ownership: ownership, opened: make(chan struct{}), wake: make(chan struct{}, 1)}
	t.status = ParseStatus(ownership.Position(), b.ID).Resume(b, t.now())
	// A run that was in progress ended with the previous owner, and is still due.
	t.status.Node, t.status.Running = o.NodeTag, nil
	return t
}

func (t *task) now() time.Time { return t.options.Now().UTC() }

// run is the main loop of a task. It returns when ctx is done.
func (t *task) run(ctx context.Context) {
	runner, timetable := t.open(ctx)
	if runner == nil {
		return
	}
	var background sync.WaitGroup
	background.Go(func() { runner.RunBackground(ctx) })
	for ctx.Err() == nil {
		if r, at := t.nextRequest(timetable); r.kind == "" {
			t.sleep(ctx, at)
		} else if !t.execute(ctx, runner, r) {
			t.sleep(ctx, t.now().Add(time.Second))
		}
	}
	background.Wait()
	t.updateStatus(func(*Status) {
		for _, r := range t.requests {
			t.options.Operations.Cancel(r.operation)
		}
		t.requests, t.runner, t.savedAt = nil, nil, time.Time{}
	})
	runner.Close()
}

// open opens the task, and retries until it succeeds, because the cause may be a key or a setting
// that becomes available later. It returns a nil Runner if ctx is done first.
func (t *task) open(ctx context.Context) (Runner, backupdef.Timetable) {
	markOpened := sync.OnceFunc(func() { close(t.opened) })
	defer markOpened()
	for ctx.Err() == nil {
		runner, timetable, err := t.options.Open(t.def, t.ownership.Confirm, t.onRunnerBackup)
		t.updateStatus(func(s *Status) {
			if t.runner, t.openErr = runner, err; err != nil {
				t.recordFailure(s, err)
			} else if s.Unopened {
				s.Error = nil
			}
			s.Unopened = err != nil
		})
		if markOpened(); err == nil {
			return runner, timetable
		}
		t.sleep(ctx, time.Time{})
	}
	return nil, backupdef.Timetable{}
}

// nextRequest returns the request to run now. If there is none, it returns a zero request and the
// time when the next backup is due.
func (t *task) nextRequest(timetable backupdef.Timetable) (r request, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.requests) > 0 {
		r, t.requests = t.requests[0], t.requests[1:]
		t.lastDequeued = r.operation
		return r, at
	}
	now := t.now()
	t.status.resetFutureTimes(now)
	kind, at := t.status.Next(timetable, now)
	if at.IsZero() || at.After(now) {
		return r, at
	}
	return request{kind: kind, operation: t.options.Operations.Reserve(), scheduled: true}, at
}

// sleep waits until the given time, but at most for sleepMax. If that time is zero, it waits for
// sleepMax. It returns early if a request arrives or ctx is done.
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

// execute runs one request. It returns false only if a scheduled backup could not start. That
// backup remains due, so the caller must pause before it tries again. A user's request that cannot
// start is canceled, and execute returns true.
func (t *task) execute(ownerCtx context.Context, runner Runner, r request) (started bool) {
	// Confirm ownership first: a process that was frozen may not know that another node has already
	// taken this backup.
	if t.ownership.Confirm(ownerCtx) == nil {
		// the operation records the error
		_ = t.options.Operations.Run(ownerCtx, r.operation, r.kind, t.def.Name, func(ctx context.Context, report func(any)) (any, error) {
			started = true
			return t.runOperation(ctx, ownerCtx, runner, r, report)
		})
	}
	if !started {
		t.options.Operations.Cancel(r.operation)
	}
	return started || !r.scheduled
}

// runOperation is the body of an operation. It returns after the outcome is saved in the cluster,
// so that a client that waited for the operation sees the outcome on any node. ownerCtx ends when
// this node stops running the task; ctx also ends when the operation is canceled.
func (t *task) runOperation(ctx, ownerCtx context.Context, runner Runner, r request, report func(any)) (result any, err error) {
	run := Run{Kind: r.kind, OperationID: r.operation, Node: t.options.NodeTag, Started: t.now()}
	setProgress := func(p Progress) {
		report(p)
		t.mu.Lock()
		defer t.mu.Unlock()
		running := run
		running.Progress, t.status.Running = p, &running
	}
	setProgress(Progress{Phase: phaseWaiting})
	t.updateStatus(func(*Status) {})
	defer func() {
		t.updateStatus(func(s *Status) { s.Running, t.delayBy = nil, 0 })
		if err := t.ownership.Save(ownerCtx); err != nil && ownerCtx.Err() == nil {
			t.options.Logger.Debug("failed to save the status of a backup task", "db", t.options.Database, "task", t.def.Name, "err", err)
		}
	}()
	switch r.kind {
	case Drill:
		setProgress(Progress{Phase: string(backup.StageDrill)})
		err := runner.Drill(ctx)
		return newestDrill(t.updateStatus(func(*Status) {}), run.Started), err
	case Verify:
		setProgress(Progress{Phase: string(Verify)})
		return t.verify(ctx, runner)
	default:
	}
	backupResult, err := runner.Backup(ctx, r.kind == Full, func(p backup.Progress) { setProgress(convertProgress(p)) })
	status := t.updateStatus(func(s *Status) {
		switch outcome := classifyBackup(backupResult, err); {
		case outcome == outcomeComplete || ctx.Err() == nil:
			t.recordBackup(s, r, run, backupResult, err)
		case t.delayBy > 0:
			s.DelayUntil, s.DelayedFrom = t.now().Add(t.delayBy), run.Started
			s.scheduleRetry(r.kind, t.now())
		case ownerCtx.Err() == nil && !t.options.Operations.IsClosing() && r.scheduled:
			// a user canceled the backup, so do not start it again
			s.markDone(r.kind, t.now())
		}
	})
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return newResult(backupResult, status), err
}

func (t *task) verify(ctx context.Context, runner Runner) (Verification, error) {
	verification, err := runner.Verify(ctx, 0)
	if ctx.Err() != nil {
		return Verification{}, ctx.Err()
	}
	if verification.Time = t.now(); err != nil {
		verification.Error = err.Error()
	}
	v := newVerification(&verification)
	t.updateStatus(func(s *Status) { s.Verification = &v })
	return v, err
}

// outcome classifies a backup by the number of targets in which it succeeded.
type outcome int

const (
	outcomeFailed outcome = iota
	outcomePartial
	outcomeComplete // also if the drill failed: another backup would not help, and drills have their own warning
)

func classifyBackup(r backup.Result, err error) outcome {
	switch {
	case err == nil:
		return outcomeComplete
	case !slices.ContainsFunc(r.Targets, targetSucceeded):
		return outcomeFailed
	case slices.ContainsFunc(r.Targets, func(t backup.TargetResult) bool { return !targetSucceeded(t) }):
		return outcomePartial
	}
	return outcomeComplete
}

func targetSucceeded(t backup.TargetResult) bool { return t.Error == "" && t.Method != "" }

// recordBackup updates s for a finished backup, and schedules a retry if a scheduled backup failed.
// Even a failed scheduled backup is marked as done for its scheduled time, because otherwise it
// would be due again immediately; Status.RetryKind and RetryAt then govern the retry.
func (t *task) recordBackup(s *Status, r request, run Run, backupResult backup.Result, err error) {
	startedAt, outcome := maxTime(run.Started, backupResult.Started), classifyBackup(backupResult, err)
	if run.Duration = backupResult.Duration; backupResult.Full {
		run.Kind = Full
	}
	s.Last = &run
	if outcome == outcomeComplete {
		s.markDone(r.kind, startedAt)
		s.Error, s.Failures = nil, 0
		t.ownership.AddProcessed(1)
		return
	}
	if t.recordFailure(s, err); !r.scheduled { // the requester gets the error, and there is no retry
		return
	}
	s.markDone(r.kind, startedAt)
	s.Failures++
	// Retry incrementally, so that the healthy targets do not get a full backup each time. A target
	// without a chain gets a full one anyway.
	if outcome == outcomePartial {
		r.kind = Incremental
	}
	s.scheduleRetry(r.kind, t.now().Add(s.retryDelay()))
}

// onRunnerBackup records a backup that the Runner took for the continuous log. The Runner retries
// such backups by itself. The backup counts as a scheduled full backup only if it was a full one in
// each target that it covered.
func (t *task) onRunnerBackup(backupResult backup.Result, err error) {
	if errors.Is(err, context.Canceled) || err == nil && len(backupResult.Targets) == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	kind := Incremental
	if backupResult.Full && !slices.ContainsFunc(backupResult.Targets, func(t backup.TargetResult) bool { return t.Method != backup.MethodFull }) {
		kind = Full
	}
	t.recordBackup(&t.status, request{kind: kind}, Run{Kind: kind, Node: t.options.NodeTag, Started: backupResult.Started}, backupResult, err)
}

// recordFailure sets s.Error. If the task repeatedly fails to open with the same error, it keeps
// the first record, so that the status is not saved again on each attempt.
func (t *task) recordFailure(s *Status, err error) {
	if text := truncate(err.Error()); s.Error == nil || s.Error.Message != text || !s.Unopened {
		s.Error = &Failure{At: t.now(), Node: t.options.NodeTag, Message: text}
	}
}

// updateStatus merges the Runner's status into t.status and calls the function update, with t.mu
// held. It passes the result to t.ownership for saving if its fingerprint has changed or
// saveInterval has passed. It returns the status to show, which also includes a running backup that
// the Runner started by itself.
func (t *task) updateStatus(update func(*Status)) Status {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &t.status
	var runnerProgress *backup.Progress // set during a backup that the Runner started by itself
	if t.runner != nil {
		current := t.runner.Status()
		s.mergeRunnerStatus(current, t.now())
		runnerProgress = current.Running
	}
	update(s)
	if fingerprint, current := s.fingerprint(), t.now(); fingerprint != t.savedFingerprint || current.Sub(t.savedAt).Abs() >= saveInterval {
		t.savedFingerprint, t.savedAt = fingerprint, current
		t.ownership.Advance(s.encode())
	}
	var failure error
	if f := s.Failure(t.now()); f != nil {
		failure = errors.New(f.Message)
	}
	t.ownership.Report(failure) // cheap while the failure is unchanged
	reported := *s
	if s.Unopened {
		reported = s.Extrapolate(t.now(), true)
	}
	if runnerProgress == nil || t.runnerIdleAt.IsZero() {
		t.runnerIdleAt = t.now()
	}
	if reported.Running == nil && runnerProgress != nil {
		reported.Running = &Run{Kind: Incremental, Node: t.options.NodeTag, Started: t.runnerIdleAt, Progress: convertProgress(*runnerProgress)}
		if runnerProgress.Full {
			reported.Running.Kind = Full
		}
	}
	return reported
}

// enqueue queues a run, and returns its operation ID. If a run of the same kind is already queued
// and has not been canceled, enqueue returns the ID of that run instead. It returns 0 if the task
// has ended or is not open, with the reason why it could not be opened, if any.
func (t *task) enqueue(kind Kind) (operation int64, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.runner == nil {
		return 0, t.openErr
	}
	if i := slices.IndexFunc(t.requests, func(r request) bool { return r.kind == kind }); i >= 0 {
		if t.options.Operations.IsReserved(t.requests[i].operation) {
			return t.requests[i].operation, nil
		}
		t.requests = slices.Delete(t.requests, i, i+1)
	}
	operation = t.options.Operations.Reserve()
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
	t.options.Operations.Cancel(running.OperationID)
	return true
}
