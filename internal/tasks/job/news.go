package job

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// notifyTasks wakes the tasks that are affected by each change of the cluster state, until ctx is
// canceled. Tasks do not watch the state themselves, because every subscription acknowledgement
// changes it.
//
// A task may have seen an intermediate State that this goroutine skipped. Changes are therefore
// detected by identity and by index, never by comparing contents.
func (s *Set) spreadNews(ctx context.Context) {
	var before *state.State
	var leaderBefore <-chan struct{}
	for ctx.Err() == nil {
		now, changed := s.o.Cluster.Changed()
		_, leaderChanged := s.o.Cluster.HasLeader()
		switch {
		case before == nil || leaderChanged != leaderBefore || !now.SameOwnersAs(before):
			for _, w := range s.works.Load().list {
				w.wake()
			}
		case !now.OnlyProgressSince(before.Index):
			s.wakeChanged(s.tasksIn(before), s.tasksIn(now))
		}
		before, leaderBefore = now, leaderChanged
		select {
		case <-changed:
		case <-leaderChanged:
		case <-ctx.Done():
		}
	}
}

func (s *Set) tasksIn(decided *state.State) []*state.Task {
	if d, ok := decided.Database(s.o.DB.Name()); ok {
		return d.Tasks
	}
	return nil
}

// wakeChanged wakes the tasks whose *state.Task differs between the two sorted lists. Tasks that
// were removed are stopped by Reconcile instead.
func (s *Set) wakeChanged(before, now []*state.Task) {
	works := s.works.Load().byName
	for _, t := range now {
		for len(before) > 0 && before[0] != t && before[0].Compare(t.TaskName) < 0 {
			before = before[1:]
		}
		if len(before) > 0 && before[0] == t {
			before = before[1:]
		} else if w := works[t.TaskName]; w != nil {
			w.wake()
		}
	}
}

func (w *work) wake() {
	t := w.o.Task
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.news != nil {
		close(t.news)
		t.news = nil
	}
}

// nextChange returns a channel that is closed when the task's state in the cluster may have changed
// after this call.
func (t *Task) nextNews() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.news == nil {
		t.news = make(chan struct{})
	}
	return t.news
}
