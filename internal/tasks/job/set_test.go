package job_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// record is a database record, as a map from the name of each property to its JSON text.
type record map[string]string

// database returns a database whose record has the properties of r.
func (r record) database(subscriptions ...state.Subscription) *state.Database {
	d := &state.Database{Subscriptions: subscriptions}
	for name, text := range r {
		d = d.WithField(name, []byte(text))
	}
	return d
}

// fixture is a running Set whose log is captured. It runs in a synctest bubble, where time advances
// only when all goroutines are blocked.
type fixture struct {
	*job.Set
	t   *testing.T
	db  *databasetest.DB
	log bytes.Buffer

	otherNodeIsFirst atomic.Bool // makes node B the first live node, which runs the tasks
}

// newFixture creates a Set with the jobs of table, or with all jobs if table is nil.
func newFixture(t *testing.T, table []job.Job) *fixture {
	t.Helper()
	f := &fixture{t: t, db: databasetest.Open(t, time.Now())}
	firstLive := func() string {
		if f.otherNodeIsFirst.Load() {
			return "B"
		}
		return "A"
	}
	node := newFakeCluster(t, state.FirstVersion, "A", "B").nodes["A"]
	o := job.Options{DB: f.db.DB, DatabaseID: databaseID, Cluster: node, Now: time.Now, FirstLiveNode: firstLive, TombstoneCleanupInterval: time.Minute, Logger: slog.New(slog.NewTextHandler(&f.log, &slog.HandlerOptions{
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Attr{}
			}
			return a
		},
	}))}
	if f.Set = job.New(o); table != nil {
		f.Set = job.NewWithTable(table, o)
	}
	t.Cleanup(f.db.MustClose)
	t.Cleanup(f.Close)
	return f
}

// sleep advances the fake clock, and waits until all work that is due is done.
func (f *fixture) sleep(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // virtual time
	synctest.Wait()
}

func (f *fixture) wantLog(want string) {
	f.t.Helper()
	if diff := cmp.Diff(want, f.log.String()); diff != "" {
		f.t.Errorf("log (-want +got):\n%s", diff)
	}
	f.log.Reset()
}

// wantState checks the state of the only job.
func (f *fixture) wantState(want job.State) {
	f.t.Helper()
	if diff := cmp.Diff([]job.State{want}, f.States(), cmpopts.EquateErrors()); diff != "" {
		f.t.Errorf("state (-want +got):\n%s", diff)
	}
}

// countingJob returns a task named Counting that runs pass at an interval. The record property
// Count gives the interval in seconds; if it is missing or 0, the task is disabled.
func countingJob(pass func(ctx context.Context) (int64, error)) job.Job {
	return job.Job{
		Name: "Counting", Placement: job.OneNode, InvalidConfigMessage: "count not configured", FailureMessage: "not counted",
		Definitions: job.FromRecord("Count", func(_ job.Options, text []byte) (job.Plan, error) {
			var seconds int
			if len(text) == 0 {
				return job.Plan{}, nil
			}
			if err := json.Unmarshal(text, &seconds); err != nil || seconds == 0 {
				return job.Plan{}, err
			}
			return job.Plan{Interval: time.Duration(seconds) * time.Second, Pass: pass}, nil
		}),
	}
}

// A job runs at the interval of the latest valid configuration.
func TestSet_AppliesConfigurationChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var passes atomic.Int64
		f := newFixture(t, []job.Job{countingJob(func(context.Context) (int64, error) { passes.Add(1); return 1, nil })})
		wantPasses := func(wantPasses int64) { // checks the number of passes since the last call
			t.Helper()
			if got := passes.Swap(0); got != wantPasses {
				t.Errorf("passes = %d, want %d", got, wantPasses)
			}
		}
		reconcile := func(r record) {
			f.Reconcile(r.database())
			synctest.Wait()
		}
		reconcile(record{})
		f.sleep(time.Minute)
		wantPasses(0)
		reconcile(record{"Count": "10"})
		wantPasses(1)
		f.sleep(25 * time.Second)
		wantPasses(2)
		reconcile(record{"Count": "10", "Other": "1"})
		wantPasses(0)
		f.sleep(5 * time.Second)
		wantPasses(1)
		f.wantLog("")
		reconcile(record{"Count": `"often"`})
		f.wantLog("level=ERROR msg=\"count not configured\" db=db1 err=\"json: cannot unmarshal string into Go value of type int\"\n")
		f.sleep(10 * time.Second)
		wantPasses(1)
		reconcile(record{"Count": "2"})
		wantPasses(1)
		f.sleep(5 * time.Second)
		wantPasses(2)
		reconcile(record{"Count": "0"})
		f.sleep(time.Hour)
		wantPasses(0)
		reconcile(record{"Count": "2"})
		wantPasses(1)
		f.Close()
		f.Close()
		f.sleep(time.Hour)
		reconcile(record{"Count": "3"})
		wantPasses(0)
	})
}

// A pass is canceled when the Set closes, and when a new configuration disables its job. In neither
// case does it count as failed. The pass takes a second to return. Close waits for it; Reconcile
// does not, so that case sleeps for a second.
func TestSet_CancelsRunningPass(t *testing.T) {
	for name, cancelPass := range map[string]func(*fixture){
		"close":     func(f *fixture) { f.Close() },
		"configure": func(f *fixture) { f.Reconcile(record{}.database()); f.sleep(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ended := false
				f := newFixture(t, []job.Job{countingJob(func(ctx context.Context) (int64, error) {
					<-ctx.Done()
					time.Sleep(time.Second) //nolint:forbidigo // virtual time
					ended = true
					return 3, ctx.Err()
				})})
				startTime := time.Now()
				f.Reconcile(record{"Count": "1"}.database())
				f.sleep(time.Minute)
				f.wantState(job.State{Name: "Counting", Placement: job.OneNode, Enabled: true})
				cancelPass(f)
				if !ended {
					t.Error("the pass is still running after it was canceled")
				}
				f.wantState(job.State{Name: "Counting", Placement: job.OneNode, LastRun: job.Run{Start: startTime, Duration: 61 * time.Second, ItemsProcessed: 3}})
				f.wantLog("")
			})
		})
	}
}

// A failed pass is logged and recorded, and the next pass starts on schedule.
func TestSet_ContinuesAfterFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		errDiskFull, passes := errors.New("disk full"), int64(0)
		f := newFixture(t, []job.Job{countingJob(func(context.Context) (int64, error) {
			time.Sleep(2 * time.Second) //nolint:forbidigo // virtual time
			if passes++; passes == 1 {
				return 0, errDiskFull
			}
			return passes, nil
		})})
		startTime := time.Now()
		at := func(second int) time.Time { return startTime.Add(time.Duration(second) * time.Second) }
		f.Reconcile(record{"Count": "10"}.database())
		f.sleep(3 * time.Second)
		failed := job.Run{Start: startTime, Duration: 2 * time.Second, Err: errDiskFull}
		f.wantState(job.State{Name: "Counting", Placement: job.OneNode, Enabled: true, NextRunAt: at(10), LastRun: failed, LastFailedRun: failed})
		f.wantLog("level=WARN msg=\"not counted\" db=db1 err=\"disk full\"\n")
		f.sleep(10 * time.Second)
		last := job.Run{Start: at(10), Duration: 2 * time.Second, ItemsProcessed: 2}
		f.wantState(job.State{Name: "Counting", Placement: job.OneNode, Enabled: true, NextRunAt: at(20), LastRun: last, LastFailedRun: failed})
		f.wantLog("")
	})
}

// At the first cluster version, a node does not run tasks while another node is the first live one.
func TestSet_RunsTasksOnlyOnFirstLiveNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		passes := int64(0)
		f := newFixture(t, []job.Job{countingJob(func(context.Context) (int64, error) {
			passes++
			return passes, nil
		})})
		startTime := time.Now()
		f.otherNodeIsFirst.Store(true)
		f.Reconcile(record{"Count": "10"}.database())
		f.sleep(time.Second)
		f.wantState(job.State{Name: "Counting", Placement: job.OneNode, Enabled: true, NextRunAt: startTime.Add(10 * time.Second)})
		f.otherNodeIsFirst.Store(false)
		f.sleep(10 * time.Second)
		f.wantState(job.State{
			Name: "Counting", Placement: job.OneNode, Enabled: true, NextRunAt: startTime.Add(20 * time.Second),
			LastRun: job.Run{Start: startTime.Add(10 * time.Second), ItemsProcessed: 1},
		})
	})
}

// A job can choose the delay until its next pass, and can be woken early. This job waits n minutes
// after its n-th pass. It is woken for the third pass at 70 seconds, so the fourth follows at 250.
func TestSet_WakesJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var passTimes []time.Duration
		startTime, wake := time.Now(), make(chan struct{})
		f := newFixture(t, []job.Job{{Definitions: job.FromRecord("", func(job.Options, []byte) (job.Plan, error) {
			return job.Plan{
				Wake:      wake,
				NextDelay: func() time.Duration { return time.Duration(len(passTimes)) * time.Minute },
				Pass: func(context.Context) (int64, error) {
					passTimes = append(passTimes, time.Since(startTime))
					return 0, nil
				},
			}, nil
		})}})
		f.Reconcile(record{}.database())
		f.sleep(70 * time.Second)
		wake <- struct{}{}
		f.sleep(200 * time.Second)
		if diff := cmp.Diff([]time.Duration{0, time.Minute, 70 * time.Second, 250 * time.Second}, passTimes); diff != "" {
			t.Errorf("passes (-want +got):\n%s", diff)
		}
	})
}
