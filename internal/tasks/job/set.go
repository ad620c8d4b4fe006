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
	o         Options
	table     []Job
	claims    *batch[state.TaskClaim]
	saves     *batch[state.TaskSave]
	confirmed confirmation
	works     atomic.Pointer[works] // replaced while holding mu
	running   sync.WaitGroup        // the runners' goroutines and notifyTasks
	closing   sync.Once

	mu       sync.Mutex         // guards the fields below, and the runner fields marked as such
	ending   []*work            // removed runners whose goroutines may not have exited yet
	stopNews context.CancelFunc // nil until the first task starts
	closed   bool
}

// runnerList holds the runners for one version of the database record. It is immutable.
type works struct {
	list   []*work // in table order
	byName map[state.TaskName]*work
}

func (ws *works) add(w *work) {
	ws.list, ws.byName[w.name] = append(ws.list, w), w
}

// New returns the jobs of a database: the built-in ones, followed by extra. None has started yet.
func New(o Options, extra ...Job) *Set { return newSet(slices.Concat(builtin, extra), o) }

func newSet(table []Job, o Options) *Set {
	s := &Set{o: o, table: table}
	s.claims = newBatch(o, &s.confirmed, func(all []state.TaskClaim) state.Command {
		return state.ClaimTasks{Name: o.DB.Name(), DatabaseID: o.DatabaseID, Tag: o.Cluster.Tag(), Claims: all}
	})
	s.saves = newBatch(o, &s.confirmed, func(all []state.TaskSave) state.Command {
		return state.SaveTasks{Name: o.DB.Name(), DatabaseID: o.DatabaseID, Tag: o.Cluster.Tag(), Saves: all}
	})
	all := &works{byName: map[state.TaskName]*work{}}
	for i := range table {
		for def := range table[i].definitions(&state.Database{}) { // the jobs that exist without configuration
			all.add(s.newWork(&table[i], def.name))
		}
	}
	s.works.Store(all)
	return s
}

func (s *Set) newWork(j *Job, name state.TaskName) *work {
	w := &work{job: j, name: name, o: s.o, cancel: func() {}, state: State{Name: name.Name, Place: j.Place}}
	if j.Place == OneNode {
		w.o.Task = &Task{name: name, o: &s.o, claims: s.claims, saves: s.saves, confirmed: &s.confirmed, stop: func() {}}
		w.o.Task.moved, w.o.Task.claiming = make(chan struct{}, 1), make(chan struct{}, 1)
	}
	return w
}

// find returns the runner with the given name, or nil.
func (s *Set) find(name state.TaskName) *work { return s.works.Load().byName[name] }

// Follow starts and stops jobs to match the definitions in d. A job whose definition is unchanged
// keeps running. So does a job whose new configuration cannot be read, which is logged. Follow does
// not wait for passes: the first pass of a new definition begins when the previous pass has ended.
func (s *Set) Follow(d *state.Database) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	before := s.works.Load()
	all := &works{list: make([]*work, 0, len(before.list)), byName: make(map[state.TaskName]*work, len(before.list))}
	var changed []definition
	for i := range s.table {
		for def := range s.table[i].definitions(d) {
			w := before.byName[def.name]
			if w == nil {
				w = s.newWork(&s.table[i], def.name)
			}
			if all.add(w); !w.follows(def) {
				changed = append(changed, def)
			}
		}
	}
	s.works.Store(all) // before starting them, so that they miss no notification
	s.ending = slices.DeleteFunc(s.ending, (*work).hasEnded)
	for _, w := range before.list {
		if all.byName[w.name] == nil && !w.hasEnded() {
			w.end()
			s.ending = append(s.ending, w)
		}
	}
	for _, def := range changed {
		s.follow(all.byName[def.name], def)
	}
}

func (s *Set) follow(w *work, def definition) {
	var after []<-chan struct{}
	for _, old := range s.ending {
		if def.succeeds(*old.followed) {
			after = append(after, old.ended)
		}
	}
	if started := w.follow(def, after, &s.running); started && w.o.Task != nil && s.stopNews == nil {
		ctx, stop := context.WithCancel(context.Background())
		s.stopNews = stop
		s.running.Go(func() { s.spreadNews(ctx) })
	}
}

// Close stops all jobs and waits for them. No job starts afterwards. It must be called before the
// database is closed.
func (s *Set) Close() {
	s.closing.Do(func() {
		s.endAll()
		s.running.Wait()
		s.saveLast()
		s.claims.close()
		s.saves.close()
	})
}

func (s *Set) endAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, w := range s.works.Load().list {
		w.end()
	}
	if s.stopNews != nil {
		s.stopNews()
	}
}

// saveOnClose saves the unsaved progress of all tasks concurrently, so that the saves are batched.
func (s *Set) saveLast() {
	ctx, cancel := context.WithTimeout(context.Background(), s.o.ElectionTimeout)
	defer cancel()
	var saving sync.WaitGroup
	for _, w := range s.works.Load().list {
		if t := w.o.Task; t != nil && !t.isSaved() {
			saving.Go(func() { t.saveLast(ctx) })
		}
	}
	saving.Wait()
}

// States returns the state of each job, in table order. It omits subscriptions and ongoing tasks;
// see Tasks for those.
func (s *Set) States() []State {
	var list []State
	for _, w := range s.works.Load().list {
		if w.name.Kind != state.SubscriptionKind && !w.name.IsOngoing() {
			now, _ := w.current()
			list = append(list, now)
		}
	}
	return list
}
