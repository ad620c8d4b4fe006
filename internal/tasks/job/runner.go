package job

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// State is the state of a job on this node.
type State struct {
	Name      string
	Placement Placement
	Enabled   bool      // the configuration enables the job
	Next      time.Time // start of the next pass; zero while a pass runs or if none is scheduled

	Last       Run // the last completed pass; zero if there was none
	LastFailed Run // the last failed pass; zero if there was none
}

// Run is the result of a pass.
type Run struct {
	Start    time.Time
	Duration time.Duration
	Done     int64 // items processed, such as documents, series or indexes
	Err      error
}

// runner runs one job or task of a database, across changes of its configuration.
type runner struct {
	job  *Job
	name state.TaskName
	o    Options

	mu    sync.Mutex // guards state and plan
	state State
	plan  Plan // from the latest configuration

	// The fields below are guarded by Set.mu.
	def    *definition // the current configuration; nil before the first
	cancel context.CancelFunc
	// closed when the latest goroutine, and thus all earlier ones, have exited; nil if none was
	// started
	done <-chan struct{}
}

func (w *runner) hasConfig(def definition) bool {
	old := w.def
	return old != nil && old.Etag == def.Etag && bytes.Equal(old.Config, def.Config)
}

// configure switches to a new configuration, and reports whether it started a goroutine. That
// goroutine runs its first pass once the previous one has exited and all channels in after are
// closed.
func (w *runner) configure(def definition, after []<-chan struct{}, wg *sync.WaitGroup) (started bool) {
	plan, err := def.Plan(w.o)
	if err != nil {
		w.o.Logger.Error(w.job.InvalidConfigMessage, "db", w.o.DB.Name(), "err", err) //nolint:sloglint // a constant of the table
		return false
	}
	w.stop()
	def = def.detached()
	w.def = &def
	if plan.Pass == nil {
		return false
	}
	w.mu.Lock()
	w.state.Enabled, w.plan = true, plan
	w.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	if w.done != nil {
		after = append(after, w.done)
	}
	ended := make(chan struct{})
	w.cancel, w.done = cancel, ended
	wg.Go(func() {
		defer close(ended)
		for _, before := range after {
			<-before
		}
		if w.o.Task == nil {
			w.run(ctx, plan)
			return
		}
		w.o.Task.runWhileHeld(ctx, def.Etag, func(held context.Context) { w.run(held, plan) })
	})
	return true
}

// stop cancels the current goroutine, if there is one. It does not wait.
func (w *runner) stop() {
	w.cancel()
	w.updateState(func(s *State) { s.Enabled, s.Next = false, time.Time{} })
}

func (w *runner) isDone() bool {
	select {
	case <-w.done:
		return true
	default:
		return w.done == nil
	}
}

func (w *runner) updateState(fn func(*State)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fn(&w.state)
}

func (w *runner) current() (State, Plan) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state, w.plan
}

// run runs passes until ctx is canceled.
func (w *runner) run(ctx context.Context, p Plan) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	defer w.updateState(func(s *State) { s.Next = time.Time{} })
	for ctx.Err() == nil { // checked first, because the timer may also be ready after a long pass
		select {
		case <-timer.C:
		case <-p.Wake:
		case <-ctx.Done():
			return
		}
		if w.runsElsewhere() {
			timer.Reset(p.Interval)
			w.updateState(func(s *State) { s.Next = w.o.Now().Add(p.Interval) })
			continue
		}
		w.updateState(func(s *State) { s.Next = time.Time{} })
		last := w.runPass(ctx, p)
		wait := max(0, p.Interval-last.Duration)
		if p.Next != nil {
			wait = p.Next()
		}
		timer.Reset(wait)
		w.updateState(func(s *State) {
			s.Next, s.Last = w.o.Now().Add(wait), last
			if last.Err != nil {
				s.LastFailed = last
			}
		})
	}
}

// runsElsewhere reports whether another node runs the next pass, in a cluster whose version
// predates claims.
func (w *runner) runsElsewhere() bool {
	cs, _ := w.o.Cluster.Changed()
	return w.o.Task != nil && modeOf(cs) == modeFirstLive && w.o.FirstLive() != w.o.Cluster.Tag()
}

// runPass runs one pass and logs its failure. An error after ctx was canceled does not count as a
// failure.
func (w *runner) runPass(ctx context.Context, p Plan) Run {
	start, began := w.o.Now(), time.Now()
	done, err := p.Pass(ctx)
	switch _, paused := errors.AsType[*pausedError](err); {
	case paused:
		w.o.Logger.Warn("task paused itself", w.logAttrs(err)...)
	case ctx.Err() != nil:
		err = nil
	case err != nil:
		w.o.Logger.Warn(w.job.FailureMessage, w.logAttrs(err)...) //nolint:sloglint // a constant of the table
	}
	run := Run{Start: start, Duration: time.Since(began), Done: done, Err: err}
	if w.o.Task != nil {
		tag := w.o.Cluster.Tag()
		w.o.Task.update(func(p Progress) Progress { return p.withRun(run, tag) })
	}
	return run
}

// logAttrs returns the log attributes for an error. They include the task name if the job has many
// tasks.
func (w *runner) logAttrs(err error) []any {
	if w.name.Name == w.job.Name {
		return []any{"db", w.o.DB.Name(), "err", err}
	}
	return []any{"db", w.o.DB.Name(), "task", w.name.Name, "err", err}
}
