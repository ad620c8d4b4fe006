package ongoing

import (
	"bytes"
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/eventlog"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// etlKind returns the hooks that all five kinds of ETL share.
func etlKind() kindHooks {
	return kindHooks{
		Check: checkETL, Run: runETL, Lag: etlLag, Position: etlPosition, Seek: seekETL, Details: etlDetails,
		AddProperties: addETLProperties,
	}
}

// newETLRunner returns the runner for the ETL tasks of an open replica.
func (s *Service) newETLRunner(rep *replica.Replica) *etl.Runner {
	c := s.config.ETL
	return etl.New(etl.Options{
		DB: rep.DB, DatabaseID: rep.Record.ID, Replicas: rep.Links, Scripts: s.scripts, Budget: s.etlBudget, Now: s.now, Logger: s.log,
		Settings: etl.Settings{
			DocumentsMax: c.DocumentsMax, FileDocumentsMax: c.FileDocumentsMax, BatchBytesMax: c.BatchBytesMax,
			TransformTimeMax: c.TransformTimeMax, BackoffMax: c.BackoffMax,
			FailedThreshold: c.FailedThreshold,
		},
		OnEvent: func(e etl.Event) {
			severity := eventlog.Warning
			if e.Recovered {
				severity = eventlog.Good
			}
			s.events.Add(eventlog.Event{
				Kind: eventlog.TaskEvent, Severity: severity, Node: s.cluster.Tag(), Database: rep.Record.Name, Text: e.Text,
			})
		},
	})
}

// etlTask returns the ETL task with the connection string and the driver of its destination. If
// only the connection string or the driver is unavailable, the task that is returned with the error
// still has its definition.
func (o boundTask) etlTask() (task etl.Task, err error) {
	task.Key = o.def.Key
	if task.Definition, err = etl.DefinitionOf(o.def); err != nil {
		return task, err
	}
	d, c := &task.Definition, o.s.config.ETL
	if d.LoadRequestTimeoutInSec == nil && d.EtlType == connection.Raven && c.LoadTimeoutSeconds > 0 {
		d.LoadRequestTimeoutInSec = &c.LoadTimeoutSeconds
	}
	if d.CommandTimeout == nil && d.EtlType == connection.SQL && c.CommandTimeoutSeconds > 0 {
		d.CommandTimeout = &c.CommandTimeoutSeconds
	}
	if task.Connection, task.Node, err = o.resolveConnection(); err != nil {
		return task, err
	}
	task.Driver, err = o.s.driverFor(task.Connection)
	return task, err
}

func checkETL(o boundTask, _ state.OngoingTask, change *Change) error {
	d, err := etl.DefinitionOf(o.def)
	if err == nil {
		err = d.Check()
	}
	if err == nil {
		change.Definition, err = o.withBroker(d)
	}
	if err != nil {
		return err
	}
	o.def.Definition = change.Definition
	task, _ := o.etlTask() // if this node cannot use the connection string, the task reports that when it runs
	err = etl.Validate(o.s.scripts, o.d.Name, task)
	// The API reports a ParseError as a server error, because clients expect that for patches. Here
	// it is an invalid definition.
	if _, ok := errors.AsType[*script.ParseError](err); ok {
		return &etldef.Error{Reason: err.Error()}
	}
	return err
}

// definitionWithBroker returns the JSON of a definition with BrokerType set from its connection
// string, because the meaning of the scripts depends on the broker.
func (o boundTask) withBroker(d etldef.Definition) ([]byte, error) {
	stored, ok := o.d.ConnectionString(o.def.ConnectionString)
	broker := RedactedConnection(o.d, stored).BrokerType
	switch {
	case !ok || d.EtlType != connection.Queue || d.BrokerType == broker:
		return o.def.Definition, nil
	case d.BrokerType != "" && d.BrokerType != "None":
		return nil, &etldef.Error{Member: "BrokerType", Reason: "the connection string is for " + string(broker)}
	}
	m := propertiesOf(o.def.Definition)
	m.set("BrokerType", broker)
	return state.MustMarshal(m), nil
}

func runETL(ctx context.Context, o boundTask, handle *job.Task) error {
	task, err := o.etlTask()
	if err != nil {
		return err
	}
	return o.replica.etl.Run(ctx, task, handle)
}

func seekETL(o boundTask, position, from string) (string, error) {
	return o.resetPosition(position, "", from)
}

// resetPosition returns position with one transform reset to from, which is a job.FeedPoint. The
// empty transform name means all transforms.
func (o boundTask) resetPosition(position, transform, from string) (string, error) {
	d, err := etl.DefinitionOf(o.def)
	if err != nil {
		return "", err
	}
	transforms, err := d.Select(transform)
	if err != nil {
		return "", err
	}
	progress, err := etl.ReadProgress(position).Reset(o.replica.DB, transforms, job.FeedPoint(from))
	return progress.String(), err
}

// FeedTasks returns the transforms of all ETL tasks of d at their saved positions, for the
// replica's feed.Follower. It also drops the state of deleted ETL tasks.
func (rep *Replica) FeedTasks(d *state.Database) (list []feed.Task) {
	rep.etl.Prune(func(key uint64) bool {
		_, ok := d.OngoingByKey(key)
		return ok
	})
	for _, def := range d.Ongoing {
		if etl.IsKind(def.Kind) {
			list = append(list, rep.etl.Followed(def, rep.Jobs.SavedPosition(d, def.Task()))...)
		}
	}
	return list
}

// PutETL creates an ETL task from a client's JSON, or replaces the task with this ID. A task that
// has paused itself resumes if its definition changes, even if Disabled is set, because clients
// send back the value of Disabled that they have read. Errors are those of Parse and Put.
func (s *Service) PutETL(ctx context.Context, requestID, database string, id uint64, text []byte) (taskconfig.Result, error) {
	d, c, err := s.parseETL(ctx, database, text)
	if err != nil {
		return taskconfig.Result{}, err
	}
	c.ID, c.RequestID = id, requestID
	if old, err := (taskconfig.Ref{ID: id}).FindOngoing(d); id != 0 && err == nil &&
		(!bytes.Equal(old.Definition, c.Definition) || old.ConnectionString.Name != c.ConnectionString) {
		if o := s.bindTask(d, old); o.replica != nil && etl.ReadProgress(o.replica.Jobs.SavedPosition(d, old.Task())).HasPaused() {
			c.Disabled = false
		}
	}
	return s.Put(ctx, database, c)
}

func (s *Service) parseETL(ctx context.Context, database string, text []byte) (*state.Database, Change, error) {
	d, err := s.taskConfig.Record(ctx, database)
	if err != nil {
		return nil, Change{}, err
	}
	kind, err := ETLKind(d, text)
	if err != nil {
		return nil, Change{}, err
	}
	c, err := Parse(kind, text)
	return d, c, err
}

// ResetETL restarts a transform of a task at from, which is a job.FeedPoint. The empty transform
// name means all transforms. It returns the errors of FindETL and Node.Propose,
// *etldef.TransformMissingError and *feed.StartError.
func (s *Service) ResetETL(ctx context.Context, requestID, database, name, transform, from string) (cluster.Result, error) {
	o, err := s.bindETL(ctx, database, name)
	if err != nil {
		return cluster.Result{}, err
	}
	status := o.replica.Jobs.Status(s.cluster.State(), o.d, o.def.Task())
	position, err := o.resetPosition(status.Progress.Position, transform, from)
	if err != nil {
		return cluster.Result{}, err
	}
	cmd := state.ChangeTask{Name: o.d.Name, DatabaseID: o.d.ID, Task: o.def.Task()}
	if cmd.Restart, err = o.replica.Jobs.WithPosition(status, position); err != nil {
		return cluster.Result{}, err
	}
	return s.node.Propose(ctx, requestID, cmd)
}

// FindETL returns the ETL task with this name. Errors: those of replica.Source.Await, and
// *state.OngoingMissingError.
func (s *Service) FindETL(ctx context.Context, database, name string) (state.OngoingTask, error) {
	o, err := s.bindETL(ctx, database, name)
	return o.def, err
}

// bindETL is like bindDatabase, and sets def to the ETL task with this name.
func (s *Service) bindETL(ctx context.Context, database, name string) (o boundTask, err error) {
	if o, err = s.bindDatabase(ctx, database); err != nil {
		return o, err
	}
	var ok bool
	if o.def, ok = o.d.OngoingByName(name); !ok || !etl.IsKind(o.def.Kind) {
		return o, &state.OngoingMissingError{TaskName: state.TaskName{Kind: "ETL", Name: name}}
	}
	return o, nil
}

// bindDatabase waits until a database is open on this node, and returns a boundTask for it whose
// def is not set.
func (s *Service) bindDatabase(ctx context.Context, database string) (boundTask, error) {
	d, err := s.taskConfig.Record(ctx, database)
	if err != nil {
		return boundTask{}, err
	}
	rep, err := s.replicas.Await(ctx, database)
	return boundTask{s: s, replica: rep, d: d}, err
}

// ETLTask returns a task and its runner for a dry run or a check. The task is the one defined in
// text, which need not be stored, or the one with this name if text is empty.
func (s *Service) ETLTask(ctx context.Context, database, name string, text []byte) (*etl.Runner, etl.Task, error) {
	o, err := s.bindETL(ctx, database, name)
	if _, missing := errors.AsType[*state.OngoingMissingError](err); len(text) > 0 && (err == nil || missing) {
		o, err = o.withDraft(ctx, text)
	}
	if err != nil {
		return nil, etl.Task{}, err
	}
	task, err := o.etlTask()
	return o.replica.etl, task, err
}

// bindDraft returns a copy of bound for the task that would result from putting the definition in
// text.
func (o boundTask) withDraft(ctx context.Context, text []byte) (boundTask, error) {
	d, c, err := o.s.parseETL(ctx, o.d.Name, text)
	if err != nil {
		return o, err
	}
	old, _ := taskconfig.Ref{Kind: c.Kind, ID: c.ID, Name: c.Name}.FindOngoing(d)
	c.ID = old.ID
	cmd, err := o.s.preparePut(d, c)
	o.d, o.def = d, cmd.Task
	return o, err
}
