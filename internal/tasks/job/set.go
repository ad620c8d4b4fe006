package job

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Set is all jobs of one open database. Its methods may be called by any number of goroutines.
type Set struct {
	o   Options
	all []*work
}

// New returns the jobs of a database, none of which has started.
func New(o Options) *Set { return newSet(jobs, o) }

func newSet(table []Job, o Options) *Set {
	claims := newBatch(o, func(all []state.TaskClaim) state.Command {
		return state.ClaimTasks{Name: o.DB.Name(), DatabaseID: o.DatabaseID, Tag: o.Cluster.Tag(), Claims: all}
	})
	saves := newBatch(o, func(all []state.TaskSave) state.Command {
		return state.SaveTasks{Name: o.DB.Name(), DatabaseID: o.DatabaseID, Tag: o.Cluster.Tag(), Saves: all}
	})
	s := &Set{o: o}
	for _, j := range table {
		own := o
		if j.Place == OneNode {
			own.Task = &Task{name: j.taskName(), o: o, claims: claims, saves: saves, moved: make(chan struct{}, 1), stop: func() {}}
		}
		s.all = append(s.all, newWork(j, own))
	}
	return s
}

// Follow starts and ends jobs as a record says, whose members member returns. Where a job is configured as before, it goes on; where its configuration cannot be read, that is logged,
// and it goes on as well.
func (s *Set) Follow(member func(name string) []byte) {
	for _, w := range s.all {
		w.follow(member)
	}
}

// Close ends all jobs, and waits for them. It comes before the database is closed. Nothing starts any more.
func (s *Set) Close() {
	for _, w := range slices.Backward(s.all) {
		w.close()
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.o.ElectionTimeout)
	defer cancel()
	for _, w := range s.all {
		if w.o.Task != nil {
			w.o.Task.saveLast(ctx)
		}
	}
}

// States returns how the jobs stand, in the order of the table.
func (s *Set) States() []State {
	var list []State
	for _, w := range s.all {
		list = append(list, *w.state.Load())
	}
	return list
}
