package etl

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// Runner runs the ETL tasks of one open database. It is safe for concurrent use, but only one Run
// may be active for each task.
type Runner struct {
	o Options

	mu       sync.Mutex          // guards the fields below, and the contents of states
	outlines map[uint64]*outline // by task key
	traces   map[traceKey]*trace
}

type traceKey struct {
	task      uint64
	transform string // in lower case
}

// transformState is the in-memory state of a transform that outlives a single Run.
type trace struct {
	term, number uint64 // identify the last load; a changed definition starts another Run within the same term
	size         int
	batches      []BatchStats
	counter      deadletter.Counter
}

// BatchStats holds the statistics of a finished batch.
type BatchStats struct {
	Start                          time.Time
	Documents, Rows, Bytes, Failed int
	Transform, Load                time.Duration
}

// New returns a Runner. It starts no goroutines, and does not need to be closed.
func New(o Options) *Runner {
	o.Settings = o.Settings.withDefaults()
	return &Runner{o: o, outlines: map[uint64]*outline{}, traces: map[traceKey]*trace{}}
}

// Run runs a task. It returns when ctx is done, when it has paused the task, if the definition is
// invalid, or if the cluster does not respond. It keeps retrying destinations that fail.
func (r *Runner) Run(ctx context.Context, task Task, hold Hold) error {
	if err := task.Definition.Check(); err != nil { // an import or a restore stores definitions unchecked
		return err
	}
	p := &pass{Runner: r, task: &task, hold: hold}
	workers, err := p.begin(ctx)
	if err != nil {
		return err
	}
	working, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var all sync.WaitGroup
	for _, w := range workers {
		all.Go(func() { stop(w.run(working)) })
	}
	<-working.Done()
	all.Wait()
	sick, ok := errors.AsType[*sickError](context.Cause(working))
	if !ok {
		return nil
	}
	p.change(sick.transform, func(s *Standing) {
		s.Paused, s.NextTry, s.LastError = true, time.Time{}, Failure{At: r.o.Now().UTC(), Message: message(sick.Error())}
	})
	r.o.Note(Event{Text: fmt.Sprintf("ETL task %s paused itself: %s", task.Definition.Name, sick.why)})
	return hold.Pause(ctx, sick)
}

// Prune drops the in-memory state of deleted tasks.
func (r *Runner) Forget(exists func(task uint64) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.outlines, func(task uint64, _ *outline) bool { return !exists(task) })
	maps.DeleteFunc(r.traces, func(key traceKey, _ *trace) bool { return !exists(key.task) })
}

func (r *Runner) withTrace(task uint64, transform string, do func(*trace)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := traceKey{task, strings.ToLower(transform)}
	if r.traces[key] == nil {
		r.traces[key] = &trace{}
	}
	do(r.traces[key])
}

// taskRun is one call to Run: it lasts while this node owns the task and its definition is
// unchanged.
type pass struct {
	*Runner
	task *Task
	hold Hold
	term uint64

	mu       sync.Mutex // guards progress, and is held while progress is passed to ownership
	progress Progress   // in the order of the definition
}

// begin compiles the scripts and returns a worker for each enabled transform. It saves an epoch for
// each transform first, because a destination must not receive an epoch that the next owner does
// not know.
func (p *pass) begin(ctx context.Context) (workers []*worker, err error) {
	if p.term, err = p.hold.Term(ctx); err != nil {
		return nil, err
	}
	saved := ReadProgress(p.hold.Position())
	for _, t := range p.task.Definition.Transforms {
		s := saved.Of(t.Name)
		if s.Name = t.Name; s.Epoch == "" {
			s.Epoch = newEpoch()
		}
		if t.Disabled {
			s.NextTry = time.Time{}
		} else {
			pipe, err := p.o.origin().newPipe(p.task, t)
			if err != nil {
				return nil, err
			}
			workers = append(workers, newWorker(p, pipe, s))
		}
		p.progress = append(p.progress, s)
	}
	if err := p.clearRemoved(ctx, saved); err != nil {
		return nil, err
	}
	p.hold.Advance(p.progress.String())
	p.hold.Report(p.failure())
	return workers, p.hold.Save(ctx)
}

// clearRemoved removes the dead letters of transforms that the task no longer has, since nothing
// could send them.
func (p *pass) clearRemoved(ctx context.Context, saved Progress) error {
	for _, s := range saved {
		if s.Name == "" || p.progress.index(s.Name) >= 0 {
			continue
		}
		if _, err := (deadletter.List{DB: p.o.DB, Task: p.task.Key, Script: s.Name}).Clear(ctx); err != nil {
			return fmt.Errorf("remove the dead letters of transform %s: %w", s.Name, err)
		}
	}
	return nil
}

func (p *pass) standing(name string) Standing {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.progress.Of(name)
}

// updateProgress applies update to the progress of a transform. If that changes it, the new
// progress is passed to the ownership, which saves it asynchronously.
func (p *pass) change(name string, to func(*Standing)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &p.progress[p.progress.index(name)]
	before := *s
	if to(s); *s == before {
		return
	}
	p.hold.Advance(p.progress.String())
	if s.Processed > before.Processed {
		p.hold.Count(s.Processed - before.Processed)
	}
	p.hold.Report(p.failure())
}

// failure returns the error of the first transform that is backing off, or nil.
func (p *pass) failure() error {
	for _, s := range p.progress {
		if !s.NextTry.IsZero() {
			return fmt.Errorf("transform %s: %s", s.Name, s.LastError.Message)
		}
	}
	return nil
}
