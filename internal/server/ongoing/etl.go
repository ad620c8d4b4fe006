package ongoing

import (
	"bytes"
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/embeddings"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// etlHooks returns the hooks that all kinds of ETL share.
func etlHooks() kindHooks {
	return kindHooks{
		Check: checkETL, Run: runETL, Lag: etlLag, Position: etlPosition, Seek: seekETL, Details: addETLDetails,
		AddProperties: addETLProperties,
	}
}

// newETLRunner returns the runner for the ETL tasks of an open replica.
func (s *Service) newETLRunner(rep *replica.Replica) *etl.Runner {
	settings := s.config.ETL
	return etl.New(etl.Options{
		DB: rep.DB, DatabaseID: rep.Record.ID, Replicas: rep.Links, Scripts: s.scripts, Memory: rep.DB.Memory(), Now: s.now,
		Logger: withhold.For(rep.Record).Logger(s.log),
		Settings: etl.Settings{
			DocumentsMax: settings.DocumentsMax, FileDocumentsMax: settings.FileDocumentsMax, BatchBytesMax: settings.BatchBytesMax,
			TransformTimeMax: settings.TransformTimeMax, BackoffMax: settings.BackoffMax,
			FailedThreshold: settings.FailedThreshold,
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

// etlTask returns the ETL task with the connection string and the driver of its destination.
// Timeouts that the definition omits come from the node's settings. If the definition is valid but
// the connection string or the driver is unavailable, etlTask returns an error together with a task
// whose Definition is set.
func (bound boundTask) etlTask() (task etl.Task, err error) {
	task.Key = bound.def.Key
	if task.Definition, err = etl.ParseDefinition(bound.def); err != nil {
		return task, err
	}
	definition, settings := &task.Definition, bound.service.config.ETL
	if definition.LoadRequestTimeoutInSec == nil && definition.EtlType == connection.Raven && settings.LoadTimeoutSeconds > 0 {
		definition.LoadRequestTimeoutInSec = &settings.LoadTimeoutSeconds
	}
	if definition.CommandTimeout == nil && definition.EtlType == connection.SQL && settings.CommandTimeoutSeconds > 0 {
		definition.CommandTimeout = &settings.CommandTimeoutSeconds
	}
	if task.Connection, task.Node, err = bound.resolveConnection(); err != nil {
		return task, err
	}
	task.Driver, err = bound.service.findDriver(task.Connection)
	return task, err
}

// checkETL validates an ETL task and its scripts. For a task that writes to a queue, it also sets
// BrokerType in change.Definition.
func checkETL(bound boundTask, old state.OngoingTask, change *Change) error {
	definition, err := etl.ParseDefinition(bound.def)
	if err == nil {
		err = definition.Check()
	}
	if err == nil {
		change.Definition, err = bound.definitionWithBroker(definition)
	}
	if err != nil {
		return err
	}
	bound.def.Definition = change.Definition
	task, _ := bound.etlTask() // if this node cannot use the connection string, the task reports that when it runs
	err = etl.Validate(bound.service.scripts, bound.record.Name, task)
	if _, ok := errors.AsType[*transform.UndeclaredTargetError](err); ok && change.onUndeclaredTarget != nil {
		if old.Key == 0 || bound.replica != nil && bound.replica.Jobs.SavedPosition(bound.record, old.Task()) == "" {
			change.onUndeclaredTarget(err)
			return nil
		}
	}
	// The API reports a ParseError as a server error, because clients expect that for patches. Here
	// it is an invalid definition.
	if _, ok := errors.AsType[*script.ParseError](err); ok {
		return &etldef.Error{Reason: err.Error()}
	}
	return err
}

// definitionWithBroker returns the JSON of a definition with BrokerType set from its connection
// string, because the meaning of the scripts depends on the broker.
func (bound boundTask) definitionWithBroker(definition etldef.Definition) ([]byte, error) {
	stored, ok := bound.record.ConnectionString(bound.def.ConnectionString)
	broker := RedactedConnection(bound.record, stored).BrokerType
	switch {
	case !ok || definition.EtlType != connection.Queue || definition.BrokerType == broker:
		return bound.def.Definition, nil
	case definition.BrokerType != "" && definition.BrokerType != "None":
		return nil, &etldef.Error{Member: "BrokerType", Reason: "the connection string is for " + string(broker)}
	}
	properties := parseProperties(bound.def.Definition)
	properties.set("BrokerType", broker)
	return state.MustMarshal(properties), nil
}

func runETL(ctx context.Context, bound boundTask, handle *job.Task) error {
	task, err := bound.etlTask()
	if err != nil {
		return err
	}
	if task.Connection.Type == connection.AI {
		task.Driver = embeddings.NewDriver(bound.replica.DB, handle.Confirm)
	}
	return bound.replica.etl.Run(ctx, task, handle)
}

func seekETL(bound boundTask, position, from string) (string, error) {
	return bound.resetPosition(position, []string{""}, from)
}

// resetPosition returns position with one transform reset to the given starting point, which may
// have any form that job.FeedStartingPoint accepts, such as "beginning" or "now". The empty
// transform name means all transforms.
func (bound boundTask) resetPosition(position string, names []string, from string) (string, error) {
	transforms, err := selectTransforms(bound.def, names)
	if err != nil {
		return "", err
	}
	progress, err := etl.ParseProgress(position).Reset(bound.replica.DB, transforms, job.FeedStartingPoint(from))
	return progress.String(), err
}

// selectTransforms returns the transforms of a task that have the given names. The empty name selects all.
func selectTransforms(task state.OngoingTask, names []string) (transforms []etldef.Transform, _ error) {
	definition, err := etl.ParseDefinition(task)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		selected, err := definition.Select(name)
		if err != nil {
			return nil, err
		}
		transforms = append(transforms, selected...)
	}
	return transforms, nil
}

// FeedTasks returns the transforms of all ETL tasks of d at their saved positions, for the
// replica's feed.Follower. It also drops the state of deleted ETL tasks.
func (rep *Replica) FeedTasks(d *state.Database) (list []feed.Task) {
	rep.etl.Prune(func(key uint64) bool {
		_, ok := d.OngoingTaskByKey(key)
		return ok
	})
	for _, def := range d.Ongoing {
		if etl.IsKind(def.Kind) {
			list = append(list, rep.etl.FeedConsumers(def, rep.Jobs.SavedPosition(d, def.Task()))...)
		}
	}
	return list
}

// PutETLOptions holds the parameters of PutETL.
type PutETLOptions struct {
	ID        uint64   // the ID of the task to replace, or 0 for a new task
	RequestID string   // see Change.RequestID
	Reset     []string // the transforms that start again from the beginning
	// OnUndeclaredTarget, if set, makes PutETL accept a script that loads to a table or index which
	// the definition does not list, and receives the error that the task will report. That applies
	// only to a task without progress: a task that cannot be compiled retains no tombstones, so its
	// destination could miss deletes.
	OnUndeclaredTarget func(error)
}

// PutETL creates an ETL task from a client's JSON, or replaces the task with the ID o.ID. Errors
// are those of Parse and Put.
//
// A task pauses itself if too many of its items fail. Such a task resumes if its definition or the
// name of its connection string changes, even if Disabled is set, because clients send back the
// value of Disabled that they have read.
func (s *Service) PutETL(ctx context.Context, database string, o PutETLOptions, text []byte) (taskconfig.Result, error) {
	d, change, err := s.parseETL(ctx, database, text)
	if err != nil {
		return taskconfig.Result{}, err
	}
	change.ID, change.RequestID = o.ID, o.RequestID
	change.onUndeclaredTarget = o.OnUndeclaredTarget
	if old, err := (taskconfig.Ref{ID: o.ID}).FindOngoing(d); o.ID != 0 && err == nil &&
		(!bytes.Equal(old.Definition, change.Definition) || old.ConnectionString.Name != change.ConnectionString) {
		if bound := s.bindTask(d, old); bound.replica != nil && etl.ParseProgress(bound.replica.Jobs.SavedPosition(d, old.Task())).HasPaused() {
			change.Disabled = false
		}
	}
	if len(o.Reset) > 0 {
		return s.putAndResetETL(ctx, d, change, o.Reset)
	}
	return s.Put(ctx, database, change)
}

// putAndResetETL puts a task, and then restarts the given transforms. It changes nothing unless the new
// definition has them all.
func (s *Service) putAndResetETL(ctx context.Context, d *state.Database, change Change, transforms []string) (taskconfig.Result, error) {
	draft := state.OngoingTask{Kind: change.Kind, Name: change.Name, Definition: change.Definition}
	if _, err := selectTransforms(draft, transforms); err != nil {
		return taskconfig.Result{}, err
	}
	result, err := s.Put(ctx, d.Name, change)
	if err != nil {
		return result, err
	}
	requestID := change.RequestID
	if requestID != "" {
		requestID += "/reset"
	}
	_, err = s.ResetETL(ctx, requestID, d.Name, result.Name, transforms, "")
	return result, err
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
	change, err := Parse(kind, text)
	return d, change, err
}

// ResetETL restarts transforms of a task at the given starting point, which may have any form that
// job.FeedStartingPoint accepts, such as "beginning" or "now". The empty transform name means all
// transforms. The error is of kind fault.NotFound, is a *feed.StartError, or comes from FindETL or
// Node.Propose.
func (s *Service) ResetETL(ctx context.Context, requestID, database, name string, transforms []string, from string) (cluster.Result, error) {
	bound, err := s.bindETL(ctx, database, name)
	if err != nil {
		return cluster.Result{}, err
	}
	status := bound.replica.Jobs.Status(s.cluster.State(), bound.record, bound.def.Task())
	position, err := bound.resetPosition(status.Progress.Position, transforms, from)
	if err != nil {
		return cluster.Result{}, err
	}
	cmd := state.ChangeTask{Name: bound.record.Name, DatabaseID: bound.record.ID, Task: bound.def.Task()}
	if cmd.Restart, err = bound.replica.Jobs.ProgressWithPosition(status, position); err != nil {
		return cluster.Result{}, err
	}
	return s.node.Propose(ctx, requestID, cmd)
}

// FindETL returns the ETL task with this name. Errors: those of replica.Source.Await, and
// *state.OngoingMissingError.
func (s *Service) FindETL(ctx context.Context, database, name string) (state.OngoingTask, error) {
	bound, err := s.bindETL(ctx, database, name)
	return bound.def, err
}

// bindETL is like bindDatabase, and sets def to the ETL task with this name.
func (s *Service) bindETL(ctx context.Context, database, name string) (bound boundTask, err error) {
	if bound, err = s.bindDatabase(ctx, database); err != nil {
		return bound, err
	}
	var ok bool
	if bound.def, ok = bound.record.OngoingTaskByName(name); !ok || !etl.IsKind(bound.def.Kind) {
		return bound, &state.OngoingMissingError{TaskName: state.TaskName{Kind: "ETL", Name: name}}
	}
	return bound, nil
}

// bindDatabase waits until a database is open on this node, and returns a boundTask for it whose
// def is not set.
func (s *Service) bindDatabase(ctx context.Context, database string) (boundTask, error) {
	d, err := s.taskConfig.Record(ctx, database)
	if err != nil {
		return boundTask{}, err
	}
	rep, err := s.replicas.Await(ctx, database)
	return boundTask{service: s, replica: rep, record: d}, err
}

// ETLTask returns a task and its runner for a dry run or a check. The task is the one defined in
// text, which need not be stored, or the one with this name if text is empty.
func (s *Service) ETLTask(ctx context.Context, database, name string, text []byte) (*etl.Runner, etl.Task, error) {
	bound, err := s.bindETL(ctx, database, name)
	if _, missing := errors.AsType[*state.OngoingMissingError](err); len(text) > 0 && (err == nil || missing) {
		bound, err = bound.bindDraft(ctx, text)
	}
	if err != nil {
		return nil, etl.Task{}, err
	}
	task, err := bound.etlTask()
	return bound.replica.etl, task, err
}

// bindDraft returns a copy of bound for the task that would result from putting the definition in
// text.
func (bound boundTask) bindDraft(ctx context.Context, text []byte) (boundTask, error) {
	d, change, err := bound.service.parseETL(ctx, bound.record.Name, text)
	if err != nil {
		return bound, err
	}
	old, _ := taskconfig.Ref{Kind: change.Kind, ID: change.ID, Name: change.Name}.FindOngoing(d)
	change.ID = old.ID
	cmd, err := bound.service.preparePut(d, change)
	bound.record, bound.def = d, cmd.Task
	return bound, err
}
