package etl

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// Runner runs the ETL tasks of one open database. It is safe for concurrent use, but only one Run
// may be active for each task.
type Runner struct {
	options Options

	mu        sync.Mutex           // guards the fields below, and the contents of states
	taskInfos map[uint64]*taskInfo // by task key
	states    map[transformKey]*transformState
}

type transformKey struct {
	task      uint64
	transform string // in lower case
}

// transformState is the in-memory state of a transform that outlives a single Run.
type transformState struct {
	// The term and the load.Checkpoint.Number of the last load. The number must keep increasing
	// within a term, even if a changed definition starts another Run.
	term, loadNumber  uint64
	batchSize         int
	batches           []BatchStats
	deadLetterCounter deadletter.Counter
}

// BatchStats holds the statistics of a finished batch. Rows counts the script's output rows.
// Transform is the time taken to read, transform and render the batch, and Load the time taken to
// deliver it.
type BatchStats struct {
	Start                          time.Time
	Documents, Rows, Bytes, Failed int
	Transform, Load                time.Duration
}

// New returns a Runner. It starts no goroutines, and does not need to be closed.
func New(o Options) *Runner {
	o.Settings = o.Settings.withDefaults()
	return &Runner{options: o, taskInfos: map[uint64]*taskInfo{}, states: map[transformKey]*transformState{}}
}

// Run runs a task until ctx is done, and then returns nil. It keeps retrying destinations that
// fail. If too many documents fail, it pauses the task, and returns the result of Ownership.Pause.
// It returns an error at the start if the definition is invalid, or if the cluster does not
// respond.
func (r *Runner) Run(ctx context.Context, task Task, ownership Ownership) error {
	if err := task.Definition.Check(); err != nil { // an import or a restore stores definitions unchecked
		return err
	}
	run := &taskRun{Runner: r, task: &task, ownership: ownership}
	workers, err := run.begin(ctx)
	if err != nil {
		return err
	}
	workCtx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var wg sync.WaitGroup
	for _, w := range workers {
		wg.Go(func() { stop(w.run(workCtx)) })
	}
	<-workCtx.Done()
	wg.Wait()
	tooMany, ok := errors.AsType[*tooManyFailuresError](context.Cause(workCtx))
	if !ok {
		return nil
	}
	run.updateProgress(tooMany.transform, func(s *TransformProgress) {
		s.Paused, s.NextTry, s.LastError = true, time.Time{}, Failure{At: r.options.Now().UTC(), Message: truncateMessage(tooMany.Error())}
	})
	r.options.OnEvent(Event{Text: fmt.Sprintf("ETL task %s paused itself: %s", task.Definition.Name, tooMany.summary)})
	return ownership.Pause(ctx, tooMany)
}

// Prune drops the in-memory state of deleted tasks.
func (r *Runner) Prune(exists func(task uint64) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.taskInfos, func(task uint64, _ *taskInfo) bool { return !exists(task) })
	maps.DeleteFunc(r.states, func(key transformKey, _ *transformState) bool { return !exists(key.task) })
}

func (r *Runner) withTransformState(task uint64, transform string, fn func(*transformState)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := transformKey{task, unicode15.ToLower(transform)}
	if r.states[key] == nil {
		r.states[key] = &transformState{}
	}
	fn(r.states[key])
}

// taskRun is one call to Run: it lasts while this node owns the task and its definition is
// unchanged.
type taskRun struct {
	*Runner
	task      *Task
	ownership Ownership
	term      uint64

	mu       sync.Mutex // guards progress, and is held while progress is passed to ownership
	progress Progress   // in the order of the definition
}

// begin compiles the scripts and returns a worker for each enabled transform. It first makes sure
// that each transform has a Mark.Epoch and saves the progress, because a destination must not
// receive an epoch that the next owner does not know.
func (r *taskRun) begin(ctx context.Context) (workers []*worker, err error) {
	if r.term, err = r.ownership.Term(ctx); err != nil {
		return nil, err
	}
	saved := ParseProgress(r.ownership.Position())
	for _, t := range r.task.Definition.Transforms {
		progress := saved.Lookup(t.Name)
		if progress.Name = t.Name; progress.Epoch == "" {
			progress.Epoch = newEpoch()
		}
		if t.Disabled {
			progress.NextTry = time.Time{}
		} else {
			compiled, err := r.options.sourceDB().newPipeline(r.task, t)
			if err != nil {
				return nil, err
			}
			workers = append(workers, newWorker(r, compiled, progress))
		}
		r.progress = append(r.progress, progress)
	}
	if err := r.clearRemovedTransforms(ctx, saved); err != nil {
		return nil, err
	}
	r.ownership.Advance(r.progress.String())
	r.ownership.Report(r.currentError())
	return workers, r.ownership.Save(ctx)
}

// clearRemovedTransforms removes the dead letters of transforms that the task no longer has, since
// nothing could send them.
func (r *taskRun) clearRemovedTransforms(ctx context.Context, saved Progress) error {
	for _, s := range saved {
		if s.Name == "" || r.progress.index(s.Name) >= 0 {
			continue
		}
		if _, err := (deadletter.List{DB: r.options.DB, Task: r.task.Key, Script: s.Name}).Clear(ctx); err != nil {
			return fmt.Errorf("remove the dead letters of transform %s: %w", s.Name, err)
		}
	}
	return nil
}

func (r *taskRun) transformProgress(name string) TransformProgress {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.progress.Lookup(name)
}

// updateProgress applies update to the progress of a transform. If that changes it, the new
// progress is passed to the ownership, which saves it asynchronously.
func (r *taskRun) updateProgress(name string, update func(*TransformProgress)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &r.progress[r.progress.index(name)]
	before := *s
	if update(s); *s == before {
		return
	}
	r.ownership.Advance(r.progress.String())
	if s.Processed > before.Processed {
		r.ownership.AddProcessed(s.Processed - before.Processed)
	}
	r.ownership.Report(r.currentError())
}

// currentError returns the error of the first transform that is backing off, or nil.
func (r *taskRun) currentError() error {
	for _, s := range r.progress {
		if !s.NextTry.IsZero() {
			return fmt.Errorf("transform %s: %s", s.Name, s.LastError.Message)
		}
	}
	return nil
}
