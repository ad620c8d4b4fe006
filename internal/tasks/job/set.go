package job

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Set runs all jobs of one open database. It is safe for concurrent use.
type Set struct {
	options Options
	// jobKinds lists the kinds of jobs: the built-in ones, and then the ones passed to New. Results
	// that are in "table order" follow this list.
	jobKinds     []Job
	claims       *batcher[state.TaskClaim]
	saves        *batcher[state.TaskSave]
	confirmation confirmation
	runners      atomic.Pointer[runnerList] // replaced while holding mu
	wg           sync.WaitGroup             // the runners' goroutines and notifyTasks
	closeOnce    sync.Once

	mu           sync.Mutex         // guards the fields below, and the runner fields marked as such
	stopping     []*runner          // removed runners whose goroutines may not have exited yet
	stopNotifier context.CancelFunc // nil until the first task starts
	closed       bool
}

// runnerList holds the runners for one version of the database record. It is immutable.
type runnerList struct {
	list   []*runner // in table order
	byName map[state.TaskName]*runner
}

func (l *runnerList) add(r *runner) {
	l.list, l.byName[r.name] = append(l.list, r), r
}

// New returns the jobs of a database: the built-in ones, followed by the extra ones. None has
// started yet.
func New(o Options, extra ...Job) *Set { return newSet(slices.Concat(builtinJobs, extra), o) }

func newSet(table []Job, o Options) *Set {
	s := &Set{options: o, jobKinds: table}
	s.claims = newBatcher(o, &s.confirmation, func(all []state.TaskClaim) state.Command {
		return state.ClaimTasks{Name: o.DB.Name(), DatabaseID: o.DatabaseID, Tag: o.Cluster.Tag(), Claims: all}
	})
	s.saves = newBatcher(o, &s.confirmation, func(all []state.TaskSave) state.Command {
		return state.SaveTasks{Name: o.DB.Name(), DatabaseID: o.DatabaseID, Tag: o.Cluster.Tag(), Saves: all}
	})
	all := &runnerList{byName: map[state.TaskName]*runner{}}
	for i := range table {
		for def := range table[i].namedDefinitions(&state.Database{}) { // the jobs that exist without configuration
			all.add(s.newRunner(&table[i], def.name))
		}
	}
	s.runners.Store(all)
	return s
}

func (s *Set) newRunner(j *Job, name state.TaskName) *runner {
	r := &runner{job: j, name: name, options: s.options, cancel: func() {}, state: State{Name: name.Name, Placement: j.Placement}}
	if j.Placement == OneNode {
		r.options.Task = &Task{name: name, options: &s.options, claims: s.claims, saves: s.saves, confirmation: &s.confirmation, stop: func() {}}
		r.options.Task.dirty, r.options.Task.claimSem = make(chan struct{}, 1), make(chan struct{}, 1)
	}
	return r
}

// find returns the runner with the given name, or nil.
func (s *Set) find(name state.TaskName) *runner { return s.runners.Load().byName[name] }

// Reconcile starts and stops jobs to match the definitions in d. A job whose definition is
// unchanged keeps running. So does a job whose new configuration cannot be read, which is logged.
// Reconcile does not wait for passes: the first pass of a new definition begins when the previous
// pass has ended.
func (s *Set) Reconcile(d *state.Database) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	before := s.runners.Load()
	all := &runnerList{list: make([]*runner, 0, len(before.list)), byName: make(map[state.TaskName]*runner, len(before.list))}
	var changed []namedDefinition
	for i := range s.jobKinds {
		for def := range s.jobKinds[i].namedDefinitions(d) {
			r := before.byName[def.name]
			if r == nil {
				r = s.newRunner(&s.jobKinds[i], def.name)
			}
			if all.add(r); !r.isConfiguredWith(def) {
				changed = append(changed, def)
			}
		}
	}
	s.runners.Store(all) // publish the runners before starting them, so that they miss no notification
	s.stopping = slices.DeleteFunc(s.stopping, (*runner).isDone)
	for _, r := range before.list {
		if all.byName[r.name] == nil && !r.isDone() {
			r.stop()
			s.stopping = append(s.stopping, r)
		}
	}
	for _, def := range changed {
		s.reconfigure(all.byName[def.name], def)
	}
}

// reconfigure switches r to def. The first pass waits for any removed runner of the same task that
// has not exited yet, as after a rename. reconfigure also starts the notifier goroutine with the
// first task.
func (s *Set) reconfigure(r *runner, def namedDefinition) {
	var predecessors []<-chan struct{}
	for _, old := range s.stopping {
		if def.replaces(*old.def) {
			predecessors = append(predecessors, old.done)
		}
	}
	if started := r.configure(def, predecessors, &s.wg); started && r.options.Task != nil && s.stopNotifier == nil {
		ctx, stop := context.WithCancel(context.Background())
		s.stopNotifier = stop
		s.wg.Go(func() { s.notifyTasks(ctx) })
	}
}

// Close stops all jobs and waits for them. No job starts afterwards. It must be called before the
// database is closed.
func (s *Set) Close() {
	s.closeOnce.Do(func() {
		s.stopAll()
		s.wg.Wait()
		s.saveOnClose()
		s.claims.close()
		s.saves.close()
	})
}

func (s *Set) stopAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, r := range s.runners.Load().list {
		r.stop()
	}
	if s.stopNotifier != nil {
		s.stopNotifier()
	}
}

// saveOnClose saves the unsaved progress of all tasks concurrently, so that the saves are batched.
func (s *Set) saveOnClose() {
	ctx, cancel := context.WithTimeout(context.Background(), s.options.ElectionTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, r := range s.runners.Load().list {
		if t := r.options.Task; t != nil && !t.isSaved() {
			wg.Go(func() { t.saveOnClose(ctx) })
		}
	}
	wg.Wait()
}

// States returns the state of each job, in table order. It omits subscriptions and ongoing tasks;
// see Tasks for those.
func (s *Set) States() []State {
	var list []State
	for _, r := range s.runners.Load().list {
		if r.name.Kind != state.SubscriptionKind && !r.name.IsOngoing() {
			current, _ := r.stateAndPlan()
			list = append(list, current)
		}
	}
	return list
}
