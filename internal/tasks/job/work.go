package job

import (
	"bytes"
	"context"
	"sync"
	"sync/atomic"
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
	job   Job
	name  state.TaskName
	o     Options
	state atomic.Pointer[State] // replaced by the goroutine that makes passes and, while there is none, under the Set's mutex

	// What follows is guarded by that mutex.
	follows bool // text is what is followed
	text    []byte
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// follow takes a configuration; the same again changes nothing. The first pass begins at once.
func (w *work) follow(text []byte) {
	if w.follows && bytes.Equal(text, w.text) {
		return
	}
	plan, err := w.job.Plan(w.o, text)
	if err != nil {
		w.o.Logger.Error(w.job.Refused, "db", w.o.DB.Name(), "err", err) //nolint:sloglint // a constant of the table
		return
	}
	w.end()
	w.follows, w.text = true, bytes.Clone(text)
	if plan.Pass == nil {
		return
	}
	w.change(func(s *State) { s.Enabled = true })
	ctx, cancel := context.WithCancel(context.Background())
	w.cancel = cancel
	w.running.Go(func() {
		if w.o.Task == nil {
			w.run(ctx, plan)
			return
		}
		w.o.Task.own(ctx, func(held context.Context) {
			w.run(held, plan)
			w.change(func(s *State) { s.Next = time.Time{} })
		})
	})
}

// end ends what goes on, if anything, and waits for it.
func (w *work) end() {
	w.cancel()
	w.running.Wait()
	w.change(func(s *State) { s.Enabled, s.Next = false, time.Time{} })
}

func (w *work) change(to func(*State)) {
	s := *w.state.Load()
	to(&s)
	w.state.Store(&s)
}

// run makes passes until ctx ends.
func (w *work) run(ctx context.Context, p Plan) {
	clock := time.NewTimer(0)
	defer clock.Stop()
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
	if ctx.Err() != nil {
		err = nil
	}
	if err != nil {
		w.o.Logger.Warn(w.job.Failed, "db", w.o.DB.Name(), "err", err) //nolint:sloglint // a constant of the table
	}
	run := Run{Start: start, Duration: time.Since(began), Done: done, Err: err}
	if w.o.Task != nil {
		tag := w.o.Cluster.Tag()
		w.o.Task.change(func(p Progress) Progress { return p.after(run, tag) })
	}
	return run
}
