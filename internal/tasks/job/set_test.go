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

// record is a database record, as a map of its fields.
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
func start(t *testing.T, table []job.Job) *fixture {
	t.Helper()
	b := &fixture{t: t, db: databasetest.Open(t, time.Now())}
	first := func() string {
		if b.otherNodeIsFirst.Load() {
			return "B"
		}
		return "A"
	}
	node := newFakeCluster(t, state.FirstVersion, "A", "B").nodes["A"]
	o := job.Options{DB: b.db.DB, DatabaseID: groupID, Cluster: node, Now: time.Now, FirstLive: first, TombstoneCleanupInterval: time.Minute, Logger: slog.New(slog.NewTextHandler(&b.log, &slog.HandlerOptions{
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Attr{}
			}
			return a
		},
	}))}
	if b.Set = job.New(o); table != nil {
		b.Set = job.NewWithTable(table, o)
	}
	t.Cleanup(b.db.MustClose)
	t.Cleanup(b.Close)
	return b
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

// countingJob returns a job that runs pass at an interval, given in seconds by the record field
// Count.
func counting(pass func(ctx context.Context) (int64, error)) job.Job {
	return job.Job{
		Name: "Counting", Placement: job.OneNode, InvalidConfigMessage: "count not configured", FailureMessage: "not counted",
		Tasks: job.FromRecord("Count", func(_ job.Options, text []byte) (job.Plan, error) {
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
		b := start(t, []job.Job{counting(func(context.Context) (int64, error) { passes.Add(1); return 1, nil })})
		want := func(want int64) { // checks the number of passes since the last call
			t.Helper()
			if got := passes.Swap(0); got != want {
				t.Errorf("passes = %d, want %d", got, want)
			}
		}
		follow := func(r record) {
			b.Reconcile(r.database())
			synctest.Wait()
		}
		follow(record{})
		b.sleep(time.Minute)
		want(0)
		follow(record{"Count": "10"})
		want(1)
		b.sleep(25 * time.Second)
		want(2)
		follow(record{"Count": "10", "Other": "1"})
		want(0)
		b.sleep(5 * time.Second)
		want(1)
		b.wantLog("")
		follow(record{"Count": `"often"`})
		b.wantLog("level=ERROR msg=\"count not configured\" db=db1 err=\"json: cannot unmarshal string into Go value of type int\"\n")
		b.sleep(10 * time.Second)
		want(1)
		follow(record{"Count": "2"})
		want(1)
		b.sleep(5 * time.Second)
		want(2)
		follow(record{"Count": "0"})
		b.sleep(time.Hour)
		want(0)
		follow(record{"Count": "2"})
		want(1)
		b.Close()
		b.Close()
		b.sleep(time.Hour)
		follow(record{"Count": "3"})
		want(0)
	})
}

// A canceled pass is waited for, and does not count as failed.
func TestSet_CancelsRunningPass(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"close":     func(b *fixture) { b.Close() },
		"configure": func(b *fixture) { b.Reconcile(record{}.database()); b.sleep(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ended := false
				b := start(t, []job.Job{counting(func(ctx context.Context) (int64, error) {
					<-ctx.Done()
					time.Sleep(time.Second) //nolint:forbidigo // virtual time
					ended = true
					return 3, ctx.Err()
				})})
				began := time.Now()
				b.Reconcile(record{"Count": "1"}.database())
				b.sleep(time.Minute)
				b.wantState(job.State{Name: "Counting", Placement: job.OneNode, Enabled: true})
				end(b)
				if !ended {
					t.Error("the pass is still running after it was canceled")
				}
				b.wantState(job.State{Name: "Counting", Placement: job.OneNode, Last: job.Run{Start: began, Duration: 61 * time.Second, Done: 3}})
				b.wantLog("")
			})
		})
	}
}

// A failed pass is logged and recorded, and the next pass starts on schedule.
func TestSet_ContinuesAfterFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full, passes := errors.New("disk full"), int64(0)
		b := start(t, []job.Job{counting(func(context.Context) (int64, error) {
			time.Sleep(2 * time.Second) //nolint:forbidigo // virtual time
			if passes++; passes == 1 {
				return 0, full
			}
			return passes, nil
		})})
		began := time.Now()
		at := func(second int) time.Time { return began.Add(time.Duration(second) * time.Second) }
		b.Reconcile(record{"Count": "10"}.database())
		b.sleep(3 * time.Second)
		failed := job.Run{Start: began, Duration: 2 * time.Second, Err: full}
		b.wantState(job.State{Name: "Counting", Placement: job.OneNode, Enabled: true, Next: at(10), Last: failed, LastFailed: failed})
		b.wantLog("level=WARN msg=\"not counted\" db=db1 err=\"disk full\"\n")
		b.sleep(10 * time.Second)
		last := job.Run{Start: at(10), Duration: 2 * time.Second, Done: 2}
		b.wantState(job.State{Name: "Counting", Placement: job.OneNode, Enabled: true, Next: at(20), Last: last, LastFailed: failed})
		b.wantLog("")
	})
}

// At the first cluster version, a node does not run tasks while another node is the first live one.
func TestSet_LeavesWorkToAnotherNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		passes := int64(0)
		b := start(t, []job.Job{counting(func(context.Context) (int64, error) {
			passes++
			return passes, nil
		})})
		began := time.Now()
		b.otherNodeIsFirst.Store(true)
		b.Reconcile(record{"Count": "10"}.database())
		b.sleep(time.Second)
		b.wantState(job.State{Name: "Counting", Placement: job.OneNode, Enabled: true, Next: began.Add(10 * time.Second)})
		b.otherNodeIsFirst.Store(false)
		b.sleep(10 * time.Second)
		b.wantState(job.State{
			Name: "Counting", Placement: job.OneNode, Enabled: true, Next: began.Add(20 * time.Second),
			Last: job.Run{Start: began.Add(10 * time.Second), Done: 1},
		})
	})
}

// A job can choose the delay until its next pass, and can be woken early.
func TestSet_WakesJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var passes []time.Duration
		began, wake := time.Now(), make(chan struct{})
		b := start(t, []job.Job{{Tasks: job.FromRecord("", func(job.Options, []byte) (job.Plan, error) {
			return job.Plan{
				Wake: wake,
				Next: func() time.Duration { return time.Duration(len(passes)) * time.Minute },
				Pass: func(context.Context) (int64, error) { passes = append(passes, time.Since(began)); return 0, nil },
			}, nil
		})}})
		b.Reconcile(record{}.database())
		b.sleep(70 * time.Second)
		wake <- struct{}{}
		b.sleep(200 * time.Second)
		if diff := cmp.Diff([]time.Duration{0, time.Minute, 70 * time.Second, 250 * time.Second}, passes); diff != "" {
			t.Errorf("passes (-want +got):\n%s", diff)
		}
	})
}
