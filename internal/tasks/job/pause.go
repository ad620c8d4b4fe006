package job

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// pausedError is returned by a pass that has paused its own task. Unlike other errors, it is
// recorded as the task's last error even though the pause cancels the pass's context.
type pausedError struct{ error }

// Pause pauses the task until an operator resumes it, and records reason as its last error. It
// always returns an error, which the pass must return. If the cluster cannot commit the pause, the
// next pass starts as after any other failure.
func (t *Task) Pause(ctx context.Context, reason error) error {
	run, tag := Run{Start: t.options.Now(), Err: reason}, t.options.Cluster.Tag()
	t.update(func(p Progress) Progress { return p.withRun(run, tag) })
	if err := t.Save(ctx); err != nil { // Save also fences a node that has lost the task
		return reason
	}
	cmd := state.ChangeTask{Name: t.options.DB.Name(), DatabaseID: t.options.DatabaseID, Task: t.name, Paused: new(true)}
	if _, err := t.options.Cluster.Propose(ctx, cluster.Proposal{Command: cmd}); err != nil && ctx.Err() == nil {
		return reason
	}
	return &pausedError{reason}
}
