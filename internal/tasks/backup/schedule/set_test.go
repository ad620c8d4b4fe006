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

// fixture fakes a task's dependencies in virtual time, which starts at midnight: its ownership, the
// node's operations, and a Runner whose backups take a minute.
type fixture struct {
	t   *testing.T
	def state.Backup
	set *Set

	mu                      sync.Mutex
	position                string
	advances                int
	runs                    []string // the backups that have started
	failures                int      // number of upcoming backups that fail
	partialFailure, closing bool
	fenced                  bool
	openErr                 error
	log                     backup.LogStatus
	last                    int64
	reserved                map[int64]bool
	cancels                 map[int64]context.CancelFunc
	kept                    []string
}

func withFixture(t *testing.T, frequencies string, test func(w *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, reserved: map[int64]bool{}, cancels: map[int64]context.CancelFunc{}}
		w.def = state.Backup{ID: 7, Etag: 7, Name: "b", CreatedAt: time.Now(), Definition: []byte("{" + frequencies + "}")}
		w.set = New(Options{Database: "db", NodeTag: "A", Now: time.Now, Logger: slog.New(slog.DiscardHandler), Operations: w, Open: w.open, Sweep: w.sweep})
		defer w.set.Close()
		test(w)
	})
}

// startOwning runs the task until the returned function is called.
func (f *fixture) own() (stop func()) {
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

func (f *fixture) withLock(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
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
	return fakeRunner{w: f}, times, err
}

func (f *fixture) sweep(_ context.Context, keep func(uint64) bool) error {
	f.withLock(func() { f.kept = append(f.kept, fmt.Sprint(keep(f.def.ID))) })
	return nil
}

func (f *fixture) Position() (p string)     { f.withLock(func() { p = f.position }); return p }
func (f *fixture) Advance(p string)         { f.withLock(func() { f.position, f.advances = p, f.advances+1 }) }
func (*fixture) Count(int64)                {}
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
	f.withLock(func() { f.last++; id, f.reserved[f.last] = f.last, true })
	return id
}

func (f *fixture) Run(ctx context.Context, id int64, _ Kind, _ string, work func(context.Context, func(any)) (any, error)) error {
	if !f.IsWaiting(id) {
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

func (f *fixture) IsWaiting(id int64) (is bool) {
	f.withLock(func() { is = f.reserved[id] })
	return is
}
func (f *fixture) IsClosing() (is bool) { f.withLock(func() { is = f.closing }); return is }

type fakeRunner struct {
	Runner
	w *fixture
}

func (r fakeRunner) Backup(ctx context.Context, full bool, _ func(backup.Progress)) (result backup.Result, err error) {
	result = backup.Result{Full: full, Started: time.Now()}
	r.w.withLock(func() {
		r.w.runs = append(r.w.runs, map[bool]string{true: "full ", false: "incremental "}[full]+time.Now().UTC().Format(time.TimeOnly))
		if r.w.failures > 0 {
			r.w.failures, err = r.w.failures-1, errors.New("no room")
		}
		if r.w.partialFailure {
			result.Targets = []backup.TargetResult{{Summary: backup.Summary{Method: backup.MethodFull}}, {Error: "no room"}}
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
	r.w.withLock(func() { s.Targets = []backup.TargetStatus{{Target: "Local", Location: "/b", Log: new(r.w.log)}} })
	if log := s.Targets[0].Log; log.Time.IsZero() { // Unless a test sets the log status, all commits are shipped.
		log.Time = time.Now()
	}
	return s
}

func (fakeRunner) RunBackground(context.Context) {}
func (fakeRunner) Close()                        {}

const (
	twoHourly = `"FullBackupFrequency":"0 */2 * * *"`
	both      = twoHourly + `,"IncrementalBackupFrequency":"0 * * * *"`
)

func TestTask_RunsOnceForEachDueTime(t *testing.T) {
	withFixture(t, both, func(w *fixture) {
		stop := w.own()
		w.sleepUntil("02:01:00")
		stop()
		stop = w.own() // the next owner
		w.sleepUntil("04:00:30")
		w.wantRuns("incremental 01:00:00, full 02:00:00, incremental 03:00:00, full 04:00:00")
		stop() // in the middle of the backup
		stop = w.own()
		w.sleepUntil("04:30:00")
		w.wantRuns("full 04:00:30")
		stop()
		w.sleepUntil("11:30:00")
		defer w.own()()
		w.sleepUntil("12:30:00")
		w.wantRuns("full 11:30:00, full 12:00:00")
		w.withLock(func() { w.fenced = true })
		w.sleepUntil("13:01:00")
		w.wantRuns("")
	})
}

func TestTask_RetriesWithBackoff(t *testing.T) {
	withFixture(t, twoHourly, func(w *fixture) {
		w.failures = 10
		stop := w.own()
		w.sleepUntil("02:03:00")
		w.wantRuns("full 02:00:00, full 02:00:10, full 02:00:30, full 02:01:10, full 02:02:30")
		s := w.status()
		if got := s.Warnings("b", time.Now()); len(got) != 1 || got[0].Text != `Backup task "b": the last backup failed: no room.` {
			t.Errorf("Warnings() = %v, want one about the failed backup", got)
		}
		stop()
		stop = w.own()
		w.sleepUntil("03:30:00")
		w.wantRuns("full 02:05:10, full 02:10:30, full 02:21:10, full 02:42:30, full 03:12:30")
		stop()
		w.def.Etag++ // a user has fixed the definition
		defer w.own()()
		w.sleepUntil("03:59:00")
		if w.wantRuns("full 03:30:00"); w.status().Error != nil {
			t.Errorf("Error after a successful backup = %v, want nil", w.status().Error)
		}
		w.withLock(func() { w.failures, w.partialFailure = 1, true })
		w.sleepUntil("05:00:00")
		w.wantRuns("full 04:00:00, incremental 04:00:10")
	})
}

func TestTask_IsCanceledDelayedAndRunNow(t *testing.T) {
	withFixture(t, both, func(w *fixture) {
		stop := w.own()
		w.sleepUntil("01:00:30")
		w.Cancel(w.status().Running.OperationID)
		w.sleepUntil("02:00:30")
		if !w.set.Delay(w.def.ID, 90*time.Minute) {
			t.Error("Delay() = false, want true")
		}
		w.sleepUntil("03:40:00")
		w.wantRuns("incremental 01:00:00, full 02:00:00, full 03:30:30")
		var ids [3]int64
		for i := range ids {
			ids[i], _ = w.set.Start(w.t.Context(), w.def.ID, w.def.Etag, Full)
			synctest.Wait()
		}
		if ids[0] == ids[1] || ids[1] != ids[2] || !w.set.IsPending(ids[1]) {
			t.Errorf("the operations are %v, want one that runs and one that waits", ids)
		}
		w.sleepUntil("04:00:30")
		w.wantRuns("full 03:40:00, full 03:41:00, full 04:00:00")
		w.withLock(func() { w.closing = true })
		w.withLock(func() { w.fenced = true })
		w.Cancel(w.status().Running.OperationID)
		synctest.Wait()
		stop()
		w.withLock(func() { w.closing, w.fenced = false, false })
		defer w.own()()
		w.wantRuns("full 04:00:30") // a shutdown does not skip the backup
	})
}

func TestTask_RetriesOpenUntilItSucceeds(t *testing.T) {
	withFixture(t, twoHourly, func(w *fixture) {
		w.openErr = errors.New("no key")
		defer w.own()()
		w.sleepUntil("02:10:30")
		if _, err := w.set.Start(w.t.Context(), w.def.ID, w.def.Etag, Full); err == nil || w.status().Error.Message != "no key" {
			t.Errorf("Start() = %v with status %+v, want the error of Open in both", err, w.status())
		}
		w.withLock(func() { w.openErr = nil })
		w.sleepUntil("02:30:00")
		w.wantRuns("full 02:11:00")
	})
}

func TestTask_SavesOnlySignificantChanges(t *testing.T) {
	withFixture(t, `"Continuous":true`, func(w *fixture) {
		defer w.own()()
		for lag := range 30 {
			w.withLock(func() {
				w.log = backup.LogStatus{Time: time.Now(), UnprotectedFor: time.Duration(lag) * time.Second}
			})
			s := w.status()
			if warned := len(s.Warnings("b", time.Now())) > 0; warned != (lag >= 10) {
				t.Errorf("with a lag of %d s, Warnings() = %v; want a warning only from 10 s on", lag, s.Warnings("b", time.Now()))
			}
			<-time.After(time.Second)
		}
		if w.advances != 3 {
			t.Errorf("the status was saved %d times, want 3: at the start, with its target, and with the warning", w.advances)
		}
	})
}

func TestSet_ReleasesHoldsOfRemovedTasks(t *testing.T) {
	withFixture(t, twoHourly, func(w *fixture) {
		keep := func(ids ...uint64) {
			w.set.ReleaseExcept(ids)
			synctest.Wait()
		}
		stop := w.own()
		keep() // the task is still running
		stop()
		keep(w.def.ID) // as when the leader is lost for a moment
		keep()
		keep()
		if got := strings.Join(w.kept, " "); got != "true false" {
			t.Errorf("the sweeps kept the task's holds: got %s, want true false", got)
		}
	})
}

func TestStatus_RecoversFromClockThatWasAhead(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 30, 0, 0, time.UTC)
	task, _ := backupdef.Parse([]byte("{" + twoHourly + "}"))
	times, _ := task.Timetable()
	s := Status{FullUntil: now.AddDate(9, 0, 0)}.Resume(state.Backup{CreatedAt: now}, now)
	if _, at := s.Next(times, now); at.Sub(now) != 90*time.Minute {
		t.Errorf("Next() = %v, want 90 minutes from now", at)
	}
}
