package ongoing

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/tasks/job"
)

// run runs one pass of the task with the Run hook of its kind, and redacts the secrets of the
// connection string from the error.
func (o boundTask) run(ctx context.Context, handle *job.Task) error {
	run := kindOf(o.def.Kind).Run
	if run == nil {
		<-ctx.Done()
		return nil
	}
	if o.def.ConnectionString.Type == "" {
		return run(ctx, o, handle)
	}
	// Only a change of the cluster's state can supply missing credentials, and that change ends the
	// pass, so wait instead of retrying.
	if err := checkCredentials(o.d, o.def); err != nil {
		o.s.log.Warn("task is waiting for its credentials", "db", o.d.Name, "task", o.def.Name, "err", err)
		handle.Report(err)
		<-ctx.Done()
		return nil
	}
	to, _, err := o.resolveConnection()
	if err != nil {
		return err
	}
	return to.Redact(run(ctx, o, handle))
}

var errNoLag = errors.New("this kind of task has no lag")

func (o boundTask) lag(position string) (job.Lag, error) {
	if lag := kindOf(o.def.Kind).Lag; lag != nil {
		return lag(o, position)
	}
	return job.Lag{}, errNoLag
}

func (o boundTask) seek(position, from string) (string, error) {
	if seek := kindOf(o.def.Kind).Seek; seek != nil {
		return seek(o, position, from)
	}
	if from != job.Beginning {
		return "", &job.PointError{From: from, Want: job.Beginning + ", as it has no other position to go back to"}
	}
	return "", nil
}
