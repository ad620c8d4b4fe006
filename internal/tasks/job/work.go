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
	Name    string
	Place   Place
	Enabled bool      // the configuration enables the job
	Next    time.Time // start of the next pass; zero while a pass runs or if none is scheduled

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
type work struct {
	job  *Job
	name state.TaskName
	o    Options

	mu    sync.Mutex // guards state and plan
	state State
	plan  Plan // from the latest configuration

	// The fields below are guarded by Set.mu.
	followed *definition // the current configuration; nil before the first
	cancel   context.CancelFunc
	// closed when the latest goroutine, and thus all earlier ones, have exited; nil if none was
	// started
	ended <-chan struct{}
}

func (w *work) follows(def definition) bool {
	old := w.followed
	return old != nil && old.Etag == def.Etag && bytes.Equal(old.Config, def.Config)
}

// configure switches to a new configuration, and reports whether it started a goroutine. That
// goroutine runs its first pass once the previous one has exited and all channels in after are
// closed.
func (w *work) follow(def definition, after []<-chan struct{}, running *sync.WaitGroup) (started bool) {
	plan, err := def.Plan(w.o)
	if err != nil {
		w.o.Logger.Error(w.job.Refused, "db", w.o.DB.Name(), "err", err) //nolint:sloglint // a constant of the table
		return false
	}
	w.end()
	def = def.detached()
	w.followed = &def
	if plan.Pass == nil {
		return false
	}
	w.mu.Lock()
	w.state.Enabled, w.plan = true, plan
	w.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	if w.ended != nil {
		after = append(after, w.ended)
	}
	ended := make(chan struct{})
	w.cancel, w.ended = cancel, ended
	running.Go(func() {
		defer close(ended)
		for _, before := range after {
			<-before
		}
		if w.o.Task == nil {
			w.run(ctx, plan)
			return
		}
		w.o.Task.own(ctx, def.Etag, func(held context.Context) { w.run(held, plan) })
	})
	return true
}

// stop cancels the current goroutine, if there is one. It does not wait.
func (w *work) end() {
	w.cancel()
	w.change(func(s *State) { s.Enabled, s.Next = false, time.Time{} })
}

func (w *work) hasEnded() bool {
	select {
	case <-w.ended:
		return true
	default:
		return w.ended == nil
	}
}

func (w *work) change(to func(*State)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	to(&w.state)
}

func (w *work) current() (State, Plan) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state, w.plan
}

// run runs passes until ctx is canceled.
func (w *work) run(ctx context.Context, p Plan) {
	clock := time.NewTimer(0)
	defer clock.Stop()
	defer w.change(func(s *State) { s.Next = time.Time{} })
	for ctx.Err() == nil { // checked first, because the timer may also be ready after a long pass
		select {
		case <-clock.C:
		case <-p.Wake:
		case <-ctx.Done():
			return
		}
		if w.isLeftToFirst() {
			clock.Reset(p.Every)
			w.change(func(s *State) { s.Next = w.o.Now().Add(p.Every) })
			continue
		}
		w.change(func(s *State) { s.Next = time.Time{} })
		last := w.pass(ctx, p)
		wait := max(0, p.Every-last.Duration)
		if p.Next != nil {
			wait = p.Next()
		}
		clock.Reset(wait)
		w.change(func(s *State) {
			s.Next, s.Last = w.o.Now().Add(wait), last
			if last.Err != nil {
				s.LastFailed = last
			}
		})
	}
}

// runsElsewhere reports whether another node runs the next pass, in a cluster whose version
// predates claims.
func (w *work) isLeftToFirst() bool {
	now, _ := w.o.Cluster.Changed()
	return w.o.Task != nil && modeOf(now) == firstLive && w.o.FirstLive() != w.o.Cluster.Tag()
}

// runPass runs one pass and logs its failure. An error after ctx was canceled does not count as a
// failure.
func (w *work) pass(ctx context.Context, p Plan) Run {
	start, began := w.o.Now(), time.Now()
	done, err := p.Pass(ctx)
	switch _, paused := errors.AsType[*pausedError](err); {
	case paused:
		w.o.Logger.Warn("task paused itself", w.about(err)...)
	case ctx.Err() != nil:
		err = nil
	case err != nil:
		w.o.Logger.Warn(w.job.Failed, w.about(err)...) //nolint:sloglint // a constant of the table
	}
	run := Run{Start: start, Duration: time.Since(began), Done: done, Err: err}
	if w.o.Task != nil {
		tag := w.o.Cluster.Tag()
		w.o.Task.change(func(p Progress) Progress { return p.after(run, tag) })
	}
	return run
}

// logAttrs returns the log attributes for an error. They include the task name if the job has many
// tasks.
func (w *work) about(err error) []any {
	if w.name.Name == w.job.Name {
		return []any{"db", w.o.DB.Name(), "err", err}
	}
	return []any{"db", w.o.DB.Name(), "task", w.name.Name, "err", err}
}
