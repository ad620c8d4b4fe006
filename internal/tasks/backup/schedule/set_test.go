package schedule

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
)

// fixture fakes a task's dependencies in virtual time, which starts at midnight. It is the task's
// Ownership and the node's Operations, and it opens a fakeRunner, whose backups take a minute.
//
// If partialFailure is set, a backup's result lists one target that succeeded and one that failed.
// closing is the result of IsClosing, which reports that the node is shutting down.
type fixture struct {
	t   *testing.T
	def state.Backup
	set *Set

	mu                      sync.Mutex
	savedStatus             string
	saveCount               int
	runs                    []string // kind and start time of each backup since the last call of wantRuns
	failuresLeft            int      // number of upcoming backups that fail
	partialFailure, closing bool
	// fenced makes Confirm fail, as if another node had taken over the task.
	fenced          bool
	openErr         error
	log             backup.LogStatus
	lastOperationID int64
	reserved        map[int64]bool
	cancels         map[int64]context.CancelFunc
	// sweepResults records for each sweep whether it kept the task's holds.
	sweepResults []string
}

// withFixture runs test in virtual time, with a fixture for one task. frequencies holds the
// properties of the task's JSON definition, without the braces.
func withFixture(t *testing.T, frequencies string, test func(f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, reserved: map[int64]bool{}, cancels: map[int64]context.CancelFunc{}}
		f.def = state.Backup{ID: 7, Etag: 7, Name: "b", CreatedAt: time.Now(), Definition: []byte("{" + frequencies + "}")}
		f.set = New(Options{Database: "db", NodeTag: "A", Now: time.Now, Logger: slog.New(slog.DiscardHandler), Operations: f, Open: f.open, Sweep: f.sweep})
		defer f.set.Close()
		test(f)
	})
}

// startOwning runs the task until the returned function is called.
func (f *fixture) startOwning() (stop func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = f.set.Run(ctx, f.def, f) })
	synctest.Wait()
	return func() { cancel(); running.Wait() }
}

// sleepUntil waits until the given time on the first day.
func (f *fixture) sleepUntil(clock string) {
	at, _ := time.Parse(time.DateTime, "2000-01-01 "+clock)
	<-time.After(time.Until(at))
	synctest.Wait()
}

// wantRuns checks the backups that have started since its last call, and then forgets them.
func (f *fixture) wantRuns(runs string) {
	f.t.Helper()
	f.withLock(func() {
		f.t.Helper()
		if got := strings.Join(f.runs, ", "); got != runs {
			f.t.Errorf("at %s the runs were:\n got %s\nwant %s", time.Now().UTC().Format(time.TimeOnly), got, runs)
		}
		f.runs = nil
	})
}

func (f *fixture) withLock(fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fn()
}

func (f *fixture) status() Status {
	s, _ := f.set.Status(f.def.ID)
	return s
}

func (f *fixture) open(b state.Backup, _ func(context.Context) error, _ func(backup.Result, error)) (r Runner, times backupdef.Timetable, err error) {
	if f.withLock(func() { err = f.openErr }); err != nil {
		return nil, times, err
	}
	task, _ := backupdef.Parse(b.Definition)
	times, err = task.Timetable()
	return fakeRunner{f: f}, times, err
}

func (f *fixture) sweep(_ context.Context, keep func(uint64) bool) error {
	f.withLock(func() { f.sweepResults = append(f.sweepResults, fmt.Sprint(keep(f.def.ID))) })
	return nil
}

func (f *fixture) Position() (p string) { f.withLock(func() { p = f.savedStatus }); return p }
func (f *fixture) Advance(p string) {
	f.withLock(func() { f.savedStatus, f.saveCount = p, f.saveCount+1 })
}
func (*fixture) AddProcessed(int64)         {}
func (*fixture) Report(error)               {}
func (*fixture) Save(context.Context) error { return nil }

func (f *fixture) Confirm(context.Context) (err error) {
	f.withLock(func() {
		if f.fenced {
			err = errors.New("fenced")
		}
	})
	return err
}

func (f *fixture) Reserve() (id int64) {
	f.withLock(func() { f.lastOperationID++; id, f.reserved[f.lastOperationID] = f.lastOperationID, true })
	return id
}

func (f *fixture) Run(ctx context.Context, id int64, _ Kind, _ string, work func(context.Context, func(any)) (any, error)) error {
	if !f.IsReserved(id) {
		return errors.New("canceled")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f.withLock(func() { f.reserved[id], f.cancels[id] = false, cancel })
	_, err := work(ctx, func(any) {})
	return err
}

func (f *fixture) Cancel(id int64) {
	f.withLock(func() {
		if f.reserved[id] = false; f.cancels[id] != nil {
			f.cancels[id]()
		}
	})
}

func (f *fixture) IsReserved(id int64) (result bool) {
	f.withLock(func() { result = f.reserved[id] })
	return result
}

func (f *fixture) IsClosing() (result bool) { f.withLock(func() { result = f.closing }); return result }

type fakeRunner struct {
	Runner
	f *fixture
}

func (r fakeRunner) Backup(ctx context.Context, full bool, _ func(backup.Progress)) (result backup.Result, err error) {
	result = backup.Result{Full: full, Started: time.Now()}
	r.f.withLock(func() {
		r.f.runs = append(r.f.runs, map[bool]string{true: "full ", false: "incremental "}[full]+time.Now().UTC().Format(time.TimeOnly))
		if r.f.failuresLeft > 0 {
			r.f.failuresLeft, err = r.f.failuresLeft-1, errors.New("no room")
		}
		if r.f.partialFailure {
			result.Targets = []backup.TargetResult{{Method: backup.MethodFull}, {Error: "no room"}}
		}
	})
	if err != nil {
		return result, err
	}
	select {
	case <-time.After(time.Minute):
	case <-ctx.Done():
	}
	return result, ctx.Err()
}

func (r fakeRunner) Status() (s backup.Status) {
	r.f.withLock(func() { s.Targets = []backup.TargetStatus{{Target: "Local", Location: "/b", Log: new(r.f.log)}} })
	if log := s.Targets[0].Log; log.Time.IsZero() { // Unless a test sets the log status, all commits are shipped.
		log.Time = time.Now()
	}
	return s
}

func (fakeRunner) RunBackground(context.Context) {}
func (fakeRunner) Close()                        {}

const (
	twoHourly          = `"FullBackupFrequency":"0 */2 * * *"`
	twoHourlyAndHourly = twoHourly + `,"IncrementalBackupFrequency":"0 * * * *"`
)

// A new owner does not repeat a finished backup, but does repeat an interrupted one. All scheduled
// times that were missed while the task had no owner, here from 04:30 to 11:30, get a single
// backup. An owner that cannot confirm its ownership starts no backup.
func TestTask_RunsOnceForEachDueTime(t *testing.T) {
	withFixture(t, twoHourlyAndHourly, func(f *fixture) {
		stop := f.startOwning()
		f.sleepUntil("02:01:00")
		stop()
		stop = f.startOwning() // as if another node had taken over the task
		f.sleepUntil("04:00:30")
		f.wantRuns("incremental 01:00:00, full 02:00:00, incremental 03:00:00, full 04:00:00")
		stop() // in the middle of the backup
		stop = f.startOwning()
		f.sleepUntil("04:30:00")
		f.wantRuns("full 04:00:30")
		stop()
		f.sleepUntil("11:30:00")
		defer f.startOwning()()
		f.sleepUntil("12:30:00")
		f.wantRuns("full 11:30:00, full 12:00:00")
		f.withLock(func() { f.fenced = true })
		f.sleepUntil("13:01:00")
		f.wantRuns("")
	})
}

// The delay before a retry doubles from backoffMin to backoffMax, and survives a change of owner. A
// changed definition is tried at once. A full backup that fails in only some targets, here at
// 04:00, is retried as an incremental one.
func TestTask_RetriesWithBackoff(t *testing.T) {
	withFixture(t, twoHourly, func(f *fixture) {
		f.failuresLeft = 10
		stop := f.startOwning()
		f.sleepUntil("02:03:00")
		f.wantRuns("full 02:00:00, full 02:00:10, full 02:00:30, full 02:01:10, full 02:02:30")
		s := f.status()
		if got := s.Warnings("b", time.Now()); len(got) != 1 || got[0].Text != `Backup task "b": the last backup failed: no room.` {
			t.Errorf("Warnings() = %v, want one about the failed backup", got)
		}
		stop()
		stop = f.startOwning()
		f.sleepUntil("03:30:00")
		f.wantRuns("full 02:05:10, full 02:10:30, full 02:21:10, full 02:42:30, full 03:12:30")
		stop()
		f.def.Etag++ // a user has fixed the definition
		defer f.startOwning()()
		f.sleepUntil("03:59:00")
		if f.wantRuns("full 03:30:00"); f.status().Error != nil {
			t.Errorf("Error after a successful backup = %v, want nil", f.status().Error)
		}
		f.withLock(func() { f.failuresLeft, f.partialFailure = 1, true })
		f.sleepUntil("05:00:00")
		f.wantRuns("full 04:00:00, incremental 04:00:10")
	})
}

// A canceled backup (01:00) is not repeated. A delayed one (02:00) starts again after the delay,
// and no other scheduled backup starts before it. Of three manual starts, the first runs at once,
// and the other two share one queued operation.
func TestTask_HandlesCancelDelayAndManualStart(t *testing.T) {
	withFixture(t, twoHourlyAndHourly, func(f *fixture) {
		stop := f.startOwning()
		f.sleepUntil("01:00:30")
		f.Cancel(f.status().Running.OperationID)
		f.sleepUntil("02:00:30")
		if !f.set.Delay(f.def.ID, 90*time.Minute) {
			t.Error("Delay() = false, want true")
		}
		f.sleepUntil("03:40:00")
		f.wantRuns("incremental 01:00:00, full 02:00:00, full 03:30:30")
		var ids [3]int64
		for i := range ids {
			ids[i], _ = f.set.Start(f.t.Context(), f.def.ID, f.def.Etag, Full)
			synctest.Wait()
		}
		if ids[0] == ids[1] || ids[1] != ids[2] || !f.set.IsPending(ids[1]) {
			t.Errorf("the operations are %v, want one that runs and one that waits", ids)
		}
		f.sleepUntil("04:00:30")
		f.wantRuns("full 03:40:00, full 03:41:00, full 04:00:00")
		f.withLock(func() { f.closing = true })
		f.withLock(func() { f.fenced = true })
		f.Cancel(f.status().Running.OperationID)
		synctest.Wait()
		stop()
		f.withLock(func() { f.closing, f.fenced = false, false })
		defer f.startOwning()()
		f.wantRuns("full 04:00:30") // a backup that was canceled by a shutdown, not by a user, is repeated
	})
}

// The task tries to open once a minute (sleepMax), so the backup that was due at 02:00 starts at
// the first attempt after the error has gone.
func TestTask_RetriesOpenUntilItSucceeds(t *testing.T) {
	withFixture(t, twoHourly, func(f *fixture) {
		f.openErr = errors.New("no key")
		defer f.startOwning()()
		f.sleepUntil("02:10:30")
		if _, err := f.set.Start(f.t.Context(), f.def.ID, f.def.Etag, Full); err == nil || f.status().Error.Message != "no key" {
			t.Errorf("Start() = %v with status %+v, want the error of Open in both", err, f.status())
		}
		f.withLock(func() { f.openErr = nil })
		f.sleepUntil("02:30:00")
		f.wantRuns("full 02:11:00")
	})
}

func TestTask_SavesOnlySignificantChanges(t *testing.T) {
	withFixture(t, `"Continuous":true`, func(f *fixture) {
		defer f.startOwning()()
		for lag := range 30 {
			f.withLock(func() {
				f.log = backup.LogStatus{Time: time.Now(), UnprotectedFor: time.Duration(lag) * time.Second}
			})
			s := f.status()
			if warned := len(s.Warnings("b", time.Now())) > 0; warned != (lag >= 10) {
				t.Errorf("with a lag of %d s, Warnings() = %v; want a warning only from 10 s on", lag, s.Warnings("b", time.Now()))
			}
			<-time.After(time.Second)
		}
		if f.saveCount != 3 {
			t.Errorf("the status was saved %d times, want 3: at the start, when the target was first reported, and when the warning appeared", f.saveCount)
		}
	})
}

// A hold keeps journals or tombstones from being deleted while a task needs them. ReleaseExcept
// sweeps the holds only when the set of tasks to keep has changed, so the four calls cause two
// sweeps: the first call keeps the task's holds, and the third releases them.
func TestSet_ReleasesHoldsOfRemovedTasks(t *testing.T) {
	withFixture(t, twoHourly, func(f *fixture) {
		releaseExcept := func(ids ...uint64) {
			f.set.ReleaseExcept(ids)
			synctest.Wait()
		}
		stop := f.startOwning()
		releaseExcept() // the task is still running
		stop()
		releaseExcept(f.def.ID) // the task has stopped but is still listed, as when the leader is lost for a moment
		releaseExcept()
		releaseExcept()
		if got := strings.Join(f.sweepResults, " "); got != "true false" {
			t.Errorf("the sweeps kept the task's holds: got %s, want true false", got)
		}
	})
}

func TestStatus_RecoversFromClockThatWasAhead(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 30, 0, 0, time.UTC)
	task, _ := backupdef.Parse([]byte("{" + twoHourly + "}"))
	times, _ := task.Timetable()
	s := Status{FullCoveredUntil: now.AddDate(9, 0, 0)}.Resume(state.Backup{CreatedAt: now}, now)
	if _, at := s.Next(times, now); at.Sub(now) != 90*time.Minute {
		t.Errorf("Next() = %v, want 90 minutes from now", at)
	}
}
