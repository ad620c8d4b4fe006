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
	Owner      string
	Aggregate  etl.Status
	Transforms []etl.Status
}

// ETLStatuses returns the status of the ETL task with this name, or of all ETL tasks if name is
// empty, as this node's replica sees it. Errors are those of FindETL.
func (s *Service) ETLStatuses(ctx context.Context, database, name string) (list []ETLStatus, err error) {
	var o boundTask
	var tasks []state.OngoingTask
	if name == "" {
		if o, err = s.bindDatabase(ctx, database); err == nil {
			tasks = o.d.Ongoing
		}
	} else {
		o, err = s.bindETL(ctx, database, name)
		tasks = append(tasks, o.def)
	}
	if err != nil {
		return nil, err
	}
	for _, o.def = range tasks {
		if !etl.IsKind(o.def.Kind) {
			continue
		}
		status := o.replica.Jobs.Status(s.cluster.State(), o.d, o.def.Task())
		transforms, err := o.etlStatus(status)
		if err != nil {
			return nil, err
		}
		list = append(list, ETLStatus{
			OngoingTask: o.def, Owner: status.Owner.Tag, Aggregate: etl.Aggregate(transforms), Transforms: transforms,
		})
	}
	return list, nil
}

// transformStatuses returns the status of each transform. If the task as a whole cannot run, the
// cause becomes the reason of every transform that is not paused.
func (o boundTask) etlStatus(status job.TaskStatus) ([]etl.Status, error) {
	var list []etl.Status
	var err error
	if o.replica != nil {
		list, err = o.replica.etl.Status(o.def, status.Progress.Position, status.Task.Paused)
	} else {
		list, err = etl.SavedStatus(o.def, status.Progress.Position, status.Task.Paused, o.s.now())
	}
	overall := baseDetails(status)
	isTransformError := slices.ContainsFunc(list, func(s etl.Status) bool { return s.State == etl.Retrying }) && status.State != job.Stopped
	missing := checkCredentials(o.d, o.def)
	for i := range list {
		s := &list[i]
		if overall.Status == Retrying && !isTransformError && s.State != etl.Paused {
			s.State, s.Reason = etl.Retrying, overall.Reason
		}
		if missing != nil {
			s.Reason = missing.Error()
		}
		if o.s.cluster.Tag() != status.Owner.Tag {
			s.BatchSize, s.Batches = 0, nil
		}
	}
	return list, err
}

func etlDetails(o boundTask, status job.TaskStatus, details *Details) {
	transforms, err := o.etlStatus(status)
	if err != nil {
		details.Reason = cmp.Or(details.Reason, err.Error())
		return
	}
	sum := etl.Aggregate(transforms)
	details.Status, details.Reason, details.NextTry, details.Guarantee, details.Note = string(sum.State), sum.Reason, sum.NextTry, sum.Guarantee, sum.Note
	if o.replica != nil {
		details.DeadLetters, details.HeldTombstones = new(int64(sum.DeadLetters)), &sum.HeldTombstones
	}
}

func etlLag(o boundTask, position string) (job.Lag, error) {
	lag, err := o.replica.etl.Lag(o.def, position)
	return job.Lag{Items: lag.Documents, More: lag.AtLeast, Since: lag.Oldest}, err
}

// etlPosition returns the change vector of a task with one transform. It returns the empty string
// for several transforms, because no single vector describes their positions.
func etlPosition(_ boundTask, position string) string {
	if progress := etl.ReadProgress(position); len(progress) == 1 {
		return feed.ChangeVector(progress[0].Position)
	}
	return ""
}

// addETLProperties adds the first URL of a Raven destination, which is the URL that the task tries
// first.
func addETLProperties(o boundTask, _ job.TaskStatus, properties map[string]any) {
	stored, _ := o.d.ConnectionString(o.def.ConnectionString)
	if to := RedactedConnection(o.d, stored); o.def.Kind == state.RavenEtlKind && len(to.URLs) > 0 {
		properties["DestinationUrl"] = to.URLs[0]
	}
}
