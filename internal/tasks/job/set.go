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
	o      Options
	table  []Job
	claims *batch[state.TaskClaim]
	saves  *batch[state.TaskSave]
	all    atomic.Pointer[[]*work] // in the order of the table; replaced under mu

	mu     sync.Mutex // guards closed; held while jobs start and end
	closed bool
}

// New returns the jobs of a database, none of which has started.
func New(o Options) *Set { return newSet(jobs, o) }

func newSet(table []Job, o Options) *Set {
	s := &Set{o: o, table: table}
	s.claims = newBatch(o, func(all []state.TaskClaim) state.Command {
		return state.ClaimTasks{Name: o.DB.Name(), DatabaseID: o.DatabaseID, Tag: o.Cluster.Tag(), Claims: all}
	})
	s.saves = newBatch(o, func(all []state.TaskSave) state.Command {
		return state.SaveTasks{Name: o.DB.Name(), DatabaseID: o.DatabaseID, Tag: o.Cluster.Tag(), Saves: all}
	})
	var all []*work
	for _, j := range table {
		if j.Split == nil {
			all = append(all, s.newWork(j, state.TaskName{Kind: j.Name, Name: j.Name}))
		}
	}
	s.all.Store(&all)
	return s
}

func (s *Set) newWork(j Job, name state.TaskName) *work {
	w := &work{job: j, name: name, o: s.o, cancel: func() {}}
	if j.Place == OneNode {
		w.o.Task = &Task{name: name, o: s.o, claims: s.claims, saves: s.saves, moved: make(chan struct{}, 1), stop: func() {}}
	}
	w.state.Store(&State{Name: name.Name, Place: j.Place})
	return w
}

// find returns the work with a name, or nil.
func (s *Set) find(name state.TaskName) *work {
	for _, w := range *s.all.Load() {
		if w.name == name {
			return w
		}
	}
	return nil
}

// Follow starts and ends jobs as a record says, whose members member returns. Where a job is configured as before, it goes on; where its configuration cannot be read, that is logged,
// and it goes on as well.
func (s *Set) Follow(member func(name string) []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	var all []*work
	for _, j := range s.table {
		for name, text := range j.definitions(member) {
			w := s.find(name)
			if w == nil {
				w = s.newWork(j, name)
			}
			w.follow(text)
			all = append(all, w)
		}
	}
	for _, w := range *s.all.Swap(&all) {
		if !slices.Contains(all, w) {
			w.end()
		}
	}
}

// Close ends all jobs, and waits for them. It comes before the database is closed. Nothing starts any more.
func (s *Set) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, w := range slices.Backward(*s.all.Load()) {
		w.end()
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.o.ElectionTimeout)
	defer cancel()
	for _, w := range *s.all.Load() {
		if w.o.Task != nil {
			w.o.Task.saveLast(ctx)
		}
	}
}

// States returns how the jobs stand, in the order of the table.
func (s *Set) States() []State {
	var list []State
	for _, w := range *s.all.Load() {
		list = append(list, *w.state.Load())
	}
	return list
}
