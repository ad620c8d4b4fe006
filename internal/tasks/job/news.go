package job

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// spreadNews wakes the tasks that a decision of the cluster concerns, until ctx ends. Each acknowledgement of a subscription is a decision, so tasks do not listen themselves.
//
// A task may have seen a State that this goroutine has skipped. So it goes by what tells that something has changed in between, and never by equal contents.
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

// wakeChanged wakes the tasks that have another row now. Both lists are sorted. One that has lost its row is ended by Follow.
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

// nextNews returns a channel that is closed when the cluster may say something else of the task than it does after this call.
func (t *Task) nextNews() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.news == nil {
		t.news = make(chan struct{})
	}
	return t.news
}
