package ongoing

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/tasks/job"
)

// run runs one pass of the task, which lasts until the task fails or ctx ends (see job.LongPass).
// It calls the Run hook of the task's kind, and redacts the secrets of the task's connection
// string, if it has one, from the error. For a kind without a Run hook, such as a hub, it only
// waits until ctx ends.
func (bound boundTask) run(ctx context.Context, handle *job.Task) error {
	run := hooksForKind(bound.def.Kind).Run
	if run == nil {
		<-ctx.Done()
		return nil
	}
	if bound.def.ConnectionString.Type == "" {
		return run(ctx, bound, handle)
	}
	// Only a change of the cluster's state can supply missing credentials, and that change ends the
	// pass, so wait instead of retrying.
	if err := checkCredentials(bound.record, bound.def); err != nil {
		bound.service.log.Warn("task is waiting for its credentials", "db", bound.record.Name, "task", bound.def.Name, "err", err)
		handle.Report(err)
		<-ctx.Done()
		return nil
	}
	target, _, err := bound.resolveConnection()
	if err != nil {
		return err
	}
	return target.Redact(run(ctx, bound, handle))
}

var errNoLag = errors.New("this kind of task has no lag")

func (bound boundTask) lag(position string) (job.Lag, error) {
	if lag := hooksForKind(bound.def.Kind).Lag; lag != nil {
		return lag(bound, position)
	}
	return job.Lag{}, errNoLag
}

func (bound boundTask) seek(position, from string) (string, error) {
	if seek := hooksForKind(bound.def.Kind).Seek; seek != nil {
		return seek(bound, position, from)
	}
	if from != job.Beginning {
		return "", &job.StartingPointError{From: from, Want: job.Beginning + ", as it has no other position to go back to"}
	}
	return "", nil
}
