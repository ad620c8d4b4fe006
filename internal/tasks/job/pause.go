package job

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// pausedError ends a pass that has paused its own task. It stays the task's last error, although the pause ends the context of the pass.
type pausedError struct{ error }

// Pause pauses the task until somebody resumes it, and keeps why as its last error. The pass returns what Pause returns, which is never nil. If the cluster cannot decide, the next pass begins as after any failure.
func (t *Task) Pause(ctx context.Context, why error) error {
	run, tag := Run{Start: t.o.Now(), Err: why}, t.o.Cluster.Tag()
	t.change(func(p Progress) Progress { return p.after(run, tag) })
	if err := t.Save(ctx); err != nil { // which also fences a node that has lost the task
		return why
	}
	cmd := state.ChangeTask{Name: t.o.DB.Name(), DatabaseID: t.o.DatabaseID, Task: t.name, Paused: new(true)}
	if _, err := t.o.Cluster.Propose(ctx, cluster.Proposal{Command: cmd}); err != nil && ctx.Err() == nil {
		return why
	}
	return &pausedError{why}
}
