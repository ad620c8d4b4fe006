package job

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// notifyTasks wakes the tasks that are affected by each change of the cluster state, until ctx is
// canceled. Tasks do not watch the state themselves, because every subscription acknowledgment
// changes it. notifyTasks wakes all tasks if their owners may have changed, or if this node may
// have gained or lost contact with the leader. In the second case, HasLeader returns a different
// channel than before.
//
// A task may have seen an intermediate State that this goroutine skipped, so it may need waking
// even if the contents are the same as before. Changes are therefore detected by pointer identity
// and by Raft index, never by comparing contents.
func (s *Set) notifyTasks(ctx context.Context) {
	var previous *state.State
	var previousLeaderChanged <-chan struct{}
	for ctx.Err() == nil {
		current, changed := s.options.Cluster.Changed()
		_, leaderChanged := s.options.Cluster.HasLeader()
		switch {
		case previous == nil || leaderChanged != previousLeaderChanged || !current.SameOwnersAs(previous):
			for _, r := range s.runners.Load().list {
				r.wake()
			}
		case !current.OnlyProgressSince(previous.Index):
			s.wakeChanged(s.databaseTasks(previous), s.databaseTasks(current))
		}
		previous, previousLeaderChanged = current, leaderChanged
		select {
		case <-changed:
		case <-leaderChanged:
		case <-ctx.Done():
		}
	}
}

func (s *Set) databaseTasks(clusterState *state.State) []*state.Task {
	if d, ok := clusterState.Database(s.options.DB.Name()); ok {
		return d.Tasks
	}
	return nil
}

// wakeChanged wakes the tasks whose *state.Task differs between the two sorted lists. Tasks that
// were removed are stopped by Reconcile instead.
func (s *Set) wakeChanged(previous, current []*state.Task) {
	runners := s.runners.Load().byName
	for _, t := range current {
		for len(previous) > 0 && previous[0] != t && previous[0].Compare(t.TaskName) < 0 {
			previous = previous[1:]
		}
		if len(previous) > 0 && previous[0] == t {
			previous = previous[1:]
		} else if r := runners[t.TaskName]; r != nil {
			r.wake()
		}
	}
}

// wake closes the channel that nextChange has returned, so that the task's goroutines check its
// state in the cluster again. It does nothing for a job that is not a task.
func (r *runner) wake() {
	t := r.options.Task
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.changed != nil {
		close(t.changed)
		t.changed = nil
	}
}

// nextChange returns a channel that is closed when the task's state in the cluster may have changed
// after this call.
func (t *Task) nextChange() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.changed == nil {
		t.changed = make(chan struct{})
	}
	return t.changed
}
