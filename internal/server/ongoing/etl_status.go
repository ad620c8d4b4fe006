package ongoing

import (
	"cmp"
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// ETLStatus is the status of an ETL task and of each of its transforms.
type ETLStatus struct {
	state.OngoingTask
	// Owner is the tag of the node that owns the task, or empty if no node can run it.
	Owner string
	// Aggregate combines the statuses in Transforms into one for the whole task.
	Aggregate  etl.Status
	Transforms []etl.Status
}

// ETLStatuses returns the status of the ETL task with this name, or of all ETL tasks if name is
// empty, as this node's replica sees it. Errors are those of FindETL.
func (s *Service) ETLStatuses(ctx context.Context, database, name string) (list []ETLStatus, err error) {
	var bound boundTask
	var tasks []state.OngoingTask
	if name == "" {
		if bound, err = s.bindDatabase(ctx, database); err == nil {
			tasks = bound.record.Ongoing
		}
	} else {
		bound, err = s.bindETL(ctx, database, name)
		tasks = append(tasks, bound.def)
	}
	if err != nil {
		return nil, err
	}
	for _, bound.def = range tasks {
		if !etl.IsKind(bound.def.Kind) {
			continue
		}
		status := bound.replica.Jobs.Status(s.cluster.State(), bound.record, bound.def.Task())
		transforms, err := bound.transformStatuses(status)
		if err != nil {
			return nil, err
		}
		list = append(list, ETLStatus{
			OngoingTask: bound.def, Owner: status.Owner.Tag, Aggregate: etl.Aggregate(transforms), Transforms: transforms,
		})
	}
	return list, nil
}

// transformStatuses returns the status of each transform. If the task as a whole is failing or
// stopped, every transform that is not paused is reported as retrying, with the task's reason. The
// exception is a running task in which a transform is already retrying: the task's error is then
// attributed to that transform, and the others keep their status. Batch statistics are only
// reported on the task's owner.
func (bound boundTask) transformStatuses(status job.TaskStatus) ([]etl.Status, error) {
	var list []etl.Status
	var err error
	if bound.replica != nil {
		list, err = bound.replica.etl.Status(bound.def, status.Progress.Position, status.Task.Paused)
	} else {
		list, err = etl.SavedStatus(bound.def, status.Progress.Position, status.Task.Paused, bound.service.now())
	}
	overall := baseDetails(status)
	isTransformError := slices.ContainsFunc(list, func(s etl.Status) bool { return s.State == etl.Retrying }) && status.State != job.Stopped
	credentialsErr := checkCredentials(bound.record, bound.def)
	for i := range list {
		s := &list[i]
		if overall.Status == Retrying && !isTransformError && s.State != etl.Paused {
			s.State, s.Reason = etl.Retrying, overall.Reason
		}
		if credentialsErr != nil {
			s.Reason = credentialsErr.Error()
		}
		if bound.service.cluster.Tag() != status.Owner.Tag {
			s.BatchSize, s.Batches = 0, nil
		}
	}
	return list, err
}

func addETLDetails(bound boundTask, status job.TaskStatus, details *Details) {
	transforms, err := bound.transformStatuses(status)
	if err != nil {
		details.Reason = cmp.Or(details.Reason, err.Error())
		return
	}
	aggregate := etl.Aggregate(transforms)
	details.Status = string(aggregate.State)
	details.Reason = aggregate.Reason
	details.NextTry = aggregate.NextTry
	details.Guarantee = aggregate.Guarantee
	details.Note = aggregate.Note
	if bound.replica != nil {
		details.DeadLetters, details.HeldTombstones = new(int64(aggregate.DeadLetters)), &aggregate.HeldTombstones
	}
}

func etlLag(bound boundTask, position string) (job.Lag, error) {
	lag, err := bound.replica.etl.Lag(bound.def, position)
	return job.Lag{Items: lag.Documents, More: lag.AtLeast, Since: lag.Oldest}, err
}

// etlPosition returns the change vector of a task with one transform. It returns the empty string
// for several transforms, because no single vector describes their positions.
func etlPosition(_ boundTask, position string) string {
	if progress := etl.ParseProgress(position); len(progress) == 1 {
		return feed.ChangeVector(progress[0].Position)
	}
	return ""
}

// addETLProperties sets the property DestinationUrl for an ETL task of the kind Raven, which writes
// to another Rookery or RavenDB database. The value is the first URL of the connection string,
// which the task tries first.
func addETLProperties(bound boundTask, _ job.TaskStatus, properties map[string]any) {
	stored, _ := bound.record.ConnectionString(bound.def.ConnectionString)
	if destination := RedactedConnection(bound.record, stored); bound.def.Kind == state.RavenEtlKind && len(destination.URLs) > 0 {
		properties["DestinationUrl"] = destination.URLs[0]
	}
}
