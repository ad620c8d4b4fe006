package job

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// State is how a job stands.
type State struct {
	Name    string
	Place   Place
	Enabled bool      // there is something to do, as it is configured
	Next    time.Time // when the next pass begins; zero while one runs, and where none will

	Last       Run // the last pass that has ended; zero when there was none
	LastFailed Run // the last one that failed, likewise
}

// Run is what came of a pass.
type Run struct {
	Start    time.Time
	Duration time.Duration
	Done     int64 // of how many things: documents, series, indexes
	Err      error
}

// work is a job at work on one database. It follows one configuration after the other.
type work struct {
	job  *Job
	name state.TaskName
	o    Options

	mu    sync.Mutex // guards state and plan
	state State
	plan  Plan // the newest

	// What follows is guarded by the Set's mutex.
	followed *definition // nil before the first
	cancel   context.CancelFunc
	ended    <-chan struct{} // closed when the newest goroutine has ended, and so all before it; nil when there was none
}

func (w *work) follows(def definition) bool {
	old := w.followed
	return old != nil && old.Etag == def.Etag && bytes.Equal(old.Config, def.Config)
}

// follow takes another configuration, and tells whether that has started a goroutine. Its first pass begins when the goroutine before has ended, and those in after.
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

// end ends what goes on, if anything. It does not wait.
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

// run makes passes until ctx ends.
func (w *work) run(ctx context.Context, p Plan) {
	clock := time.NewTimer(0)
	defer clock.Stop()
	defer w.change(func(s *State) { s.Next = time.Time{} })
	for ctx.Err() == nil { // a pass that took long may find the next one due, too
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

// isLeftToFirst tells whether another node makes the next pass, in a cluster whose version has no claims.
func (w *work) isLeftToFirst() bool {
	now, _ := w.o.Cluster.Changed()
	return w.o.Task != nil && modeOf(now) == firstLive && w.o.FirstLive() != w.o.Cluster.Tag()
}

// pass makes one pass. A failure is logged; one that comes of the end of ctx is none.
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

// about returns what the log says with an error. A kind that has many tasks needs the name.
func (w *work) about(err error) []any {
	if w.name.Name == w.job.Name {
		return []any{"db", w.o.DB.Name(), "err", err}
	}
	return []any{"db", w.o.DB.Name(), "task", w.name.Name, "err", err}
}
