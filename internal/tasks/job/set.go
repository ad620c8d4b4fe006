package job

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Set is all jobs of one open database. Its methods may be called by any number of goroutines.
type Set struct {
	o         Options
	table     []Job
	claims    *batch[state.TaskClaim]
	saves     *batch[state.TaskSave]
	confirmed confirmation
	works     atomic.Pointer[works] // replaced under mu
	running   sync.WaitGroup        // the goroutines of works, and that of spreadNews
	closing   sync.Once

	mu       sync.Mutex         // guards what follows, and the same of works
	ending   []*work            // that are defined no more, until their goroutines are seen to have ended
	stopNews context.CancelFunc // nil until a task needs news
	closed   bool
}

// works is what a record asks for. It is immutable.
type works struct {
	list   []*work // in the order of the table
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

// find returns the work with a name, or nil.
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
	s.works.Store(all) // before they start, so that they miss no news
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

// Close ends all jobs, and waits for them. It comes before the database is closed. Nothing starts any more.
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

// saveLast stores what is unsaved, for all tasks together.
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

// States returns how the jobs stand, in the order of the table. Subscriptions and ongoing tasks are not among them: Tasks has those.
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
