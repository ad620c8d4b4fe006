package job

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
)

// State is the state of a job on this node.
type State struct {
	Name      string
	Placement Placement
	Enabled   bool      // the configuration enables the job
	NextRunAt time.Time // start of the next pass; zero while a pass runs or if none is scheduled

	LastRun       Run // the last completed pass; zero if there was none
	LastFailedRun Run // the last failed pass; zero if there was none
}

// Run is the result of a pass.
type Run struct {
	Start          time.Time
	Duration       time.Duration
	ItemsProcessed int64 // items processed, such as documents, series or indexes
	Err            error
}

// runner runs one job or task of a database, across changes of its configuration.
type runner struct {
	job     *Job
	name    state.TaskName
	options Options

	mu    sync.Mutex // guards state and plan
	state State
	plan  Plan // from the latest configuration

	// The fields below are guarded by Set.mu.
	def    *namedDefinition // the current configuration; nil before the first
	cancel context.CancelFunc
	// done is closed when the latest goroutine, and thus all earlier goroutines, have exited. It is
	// nil if none was started.
	done <-chan struct{}
}

func (r *runner) isConfiguredWith(def namedDefinition) bool {
	old := r.def
	return old != nil && old.Etag == def.Etag && bytes.Equal(old.Config, def.Config)
}

// configure switches to a new configuration, and reports whether it started a goroutine. That
// goroutine runs its first pass once the previous goroutine has exited and all channels in
// predecessors are closed. If the configuration is invalid, configure logs the error and keeps the
// old one.
func (r *runner) configure(def namedDefinition, predecessors []<-chan struct{}, wg *sync.WaitGroup) (started bool) {
	plan, err := def.Plan(r.options)
	if err != nil {
		r.options.Logger.Error(r.job.InvalidConfigMessage, "db", r.options.DB.Name(), "err", err) //nolint:sloglint // a constant of the table
		return false
	}
	r.stop()
	def = def.detached()
	r.def = &def
	if plan.Pass == nil {
		return false
	}
	r.mu.Lock()
	r.state.Enabled, r.plan = true, plan
	r.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	if r.done != nil {
		predecessors = append(predecessors, r.done)
	}
	ended := make(chan struct{})
	r.cancel, r.done = cancel, ended
	wg.Go(func() {
		defer close(ended)
		ctx := cpulabel.Set(ctx, cpulabel.Task, r.options.DB.Name(), r.name.Name)
		for _, predecessor := range predecessors {
			<-predecessor
		}
		if r.options.Task == nil {
			r.run(ctx, plan)
			return
		}
		r.options.Task.runWhileHeld(ctx, def.Etag, func(heldCtx context.Context) { r.run(heldCtx, plan) })
	})
	return true
}

// stop cancels the current goroutine, if there is one. It does not wait.
func (r *runner) stop() {
	r.cancel()
	r.updateState(func(s *State) { s.Enabled, s.NextRunAt = false, time.Time{} })
}

// isDone reports whether the runner has no goroutine: all have exited, or none was started.
func (r *runner) isDone() bool {
	select {
	case <-r.done:
		return true
	default:
		return r.done == nil
	}
}

func (r *runner) updateState(fn func(*State)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fn(&r.state)
}

func (r *runner) stateAndPlan() (State, Plan) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state, r.plan
}

// run runs passes until ctx is canceled.
func (r *runner) run(ctx context.Context, p Plan) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	defer r.updateState(func(s *State) { s.NextRunAt = time.Time{} })
	for ctx.Err() == nil { // checked first, because the timer may also be ready after a long pass
		select {
		case <-timer.C:
		case <-p.Wake:
		case <-ctx.Done():
			return
		}
		if r.runsElsewhere() {
			timer.Reset(p.Interval)
			r.updateState(func(s *State) { s.NextRunAt = r.options.Now().Add(p.Interval) })
			continue
		}
		r.updateState(func(s *State) { s.NextRunAt = time.Time{} })
		last := r.runPass(ctx, p)
		wait := max(0, p.Interval-last.Duration)
		if p.NextDelay != nil {
			wait = p.NextDelay()
		}
		if last.Err == nil && p.IsIdle != nil {
			wait = r.waitWhileIdle(ctx, p, last, wait)
		}
		timer.Reset(wait)
		r.updateState(func(s *State) {
			s.NextRunAt, s.LastRun = r.options.Now().Add(wait), last
			if last.Err != nil {
				s.LastFailedRun = last
			}
		})
	}
}

// waitWhileIdle waits for the next commit if p.IsIdle says so. last is the pass that has just ended,
// and wait the time until the next one is due. It returns the time until the next pass on that same
// schedule, so that the commit does not postpone any work.
func (r *runner) waitWhileIdle(ctx context.Context, p Plan, last Run, wait time.Duration) time.Duration {
	due, committed := time.Now().Add(wait), r.options.DB.NextCommit()
	if idle, err := p.IsIdle(); err != nil || !idle {
		return wait
	}
	r.updateState(func(s *State) { s.LastRun = last })
	select {
	case <-committed:
	case <-ctx.Done():
	}
	if wait = time.Until(due); wait < 0 {
		wait = wait%p.Interval + p.Interval
	}
	return wait
}

// runsElsewhere reports whether another node runs the next pass, in a cluster whose version
// predates claims.
func (r *runner) runsElsewhere() bool {
	clusterState, _ := r.options.Cluster.Changed()
	return r.options.Task != nil && currentOwnershipMode(clusterState) == modeFirstLive && r.options.FirstLiveNode() != r.options.Cluster.Tag()
}

// runPass runs one pass and logs its failure. An error after ctx was canceled does not count as a
// failure.
func (r *runner) runPass(ctx context.Context, p Plan) Run {
	start, monotonicStart := r.options.Now(), time.Now()
	db := r.options.DB
	account := db.Memory().Open(memory.Holder{Kind: memory.Job, Database: db.Name(), Name: r.name.Name})
	defer account.Close()
	done, err := r.guardPass(p)(memory.NewContext(ctx, account))
	switch _, paused := errors.AsType[*pausedError](err); {
	case paused:
		r.options.Logger.Warn("task paused itself", r.logAttrs(err)...)
	case ctx.Err() != nil:
		err = nil
	case err != nil:
		r.options.Logger.Warn(r.job.FailureMessage, r.logAttrs(err)...) //nolint:sloglint // a constant of the table
	}
	run := Run{Start: start, Duration: time.Since(monotonicStart), ItemsProcessed: done, Err: err}
	if r.options.Task != nil {
		tag := r.options.Cluster.Tag()
		r.options.Task.update(func(p Progress) Progress { return p.withRun(run, tag) })
	}
	return run
}

// guardPass returns p.Pass. For a built-in periodic job, the result fails instead if the passes keep
// crashing the node. Other jobs guard their items themselves, or must never skip any.
func (r *runner) guardPass(p Plan) func(context.Context) (int64, error) {
	isBuiltin := slices.ContainsFunc(builtinJobs, func(j Job) bool { return j.Name == r.job.Name })
	if !isBuiltin || p.Interval == 0 {
		return p.Pass
	}
	return func(ctx context.Context) (int64, error) {
		guard := newPassGuard(r.options.DB, r.job.Name)
		if err := guard.Begin(quarantine.Item{}); err != nil {
			return 0, err
		}
		defer guard.Done()
		return p.Pass(ctx)
	}
}

// A passGuard guards the passes of a job, each of which is the same item.
type passGuard struct{ *quarantine.Guard }

func newPassGuard(db *database.DB, jobName string) passGuard {
	return passGuard{db.Guard("job " + jobName)}
}

// sleep waits within a pass. A crash during that time has another cause, and does not count against the job.
func (g passGuard) sleep(ctx context.Context, d time.Duration) error {
	g.Pause()
	if err := retry.Sleep(ctx, d); err != nil {
		return err
	}
	return g.Begin(quarantine.Item{})
}

// logAttrs returns the log attributes for an error. They include the task name if the job has many
// tasks.
func (r *runner) logAttrs(err error) []any {
	if r.name.Name == r.job.Name {
		return []any{"db", r.options.DB.Name(), "err", err}
	}
	return []any{"db", r.options.DB.Name(), "task", r.name.Name, "err", err}
}
