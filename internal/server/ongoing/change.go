package ongoing

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
)

// Change is a request to create or replace an ongoing task. Parse reads one from JSON.
type Change struct {
	// Kind is the name of one of state.OngoingKinds.
	Kind string
	ID   uint64 // the ID of the task to replace, or 0 for a new task
	Name string // if empty, the task keeps its name, or gets a generated one
	// Replace makes a change without an ID replace the task with the same name, if there is one. A
	// change to a replication hub always behaves this way.
	Replace bool
	// Etag, if not 0, is the task's etag (the Raft log index of its last change) as the caller read
	// it. If the task has changed since, Put returns a *state.OngoingConflictError.
	Etag uint64

	Definition json.RawMessage   // see state.OngoingTask
	Secrets    map[string]string // by property name; the value redact.Mask keeps the stored secret
	// ConnectionString is the name of the connection string that the task uses.
	ConnectionString string
	Disabled         bool
	// Mentor is the tag of the node that should own the task, or empty.
	Mentor string
	// Pinned allows the task to run only on its Mentor.
	Pinned bool

	// RequestID identifies the request, so that a retry returns the result of the first attempt.
	RequestID string

	onUndeclaredTarget func(error) // see PutETLOptions
}

// unknownTaskError reports an attempt to change a task that does not exist. Its kind is Invalid
// instead of NotFound, because RavenDB's official clients treat a 404 as an empty result.
type unknownTaskError struct{ error }

func (e unknownTaskError) Kind() fault.Kind { return fault.Invalid }

func (e unknownTaskError) Unwrap() error { return e.error }

// asUnknownTask wraps a *state.OngoingMissingError in an unknownTaskError, and returns other errors
// unchanged.
func asUnknownTask(err error) error {
	if _, ok := errors.AsType[*state.OngoingMissingError](err); ok {
		return unknownTaskError{err}
	}
	return err
}

// Find returns a task with its database. Errors: *state.DatabaseMissingError,
// *state.OngoingMissingError.
func (s *Service) Find(ctx context.Context, database string, ref taskconfig.Ref) (*state.Database, state.OngoingTask, error) {
	d, err := s.taskConfig.Record(ctx, database)
	if err != nil {
		return nil, state.OngoingTask{}, err
	}
	t, err := ref.FindOngoing(d)
	return d, t, err
}

// Put creates or replaces an ongoing task of any kind. It does not connect to the task's
// destination or source.
//
// The ID of a task is a Raft log index. An ETL task gets the index of each Put as its new ID,
// whereas tasks of the other kinds keep their ID when they are replaced.
func (s *Service) Put(ctx context.Context, database string, change Change) (taskconfig.Result, error) {
	clusterState := s.taskConfig.SyncedState(ctx)
	d, err := clusterState.Find(database)
	if err != nil {
		return taskconfig.Result{}, err
	}
	result, isRetry := clusterState.RequestResult(change.RequestID)
	if !isRetry {
		cmd, err := s.preparePut(d, change)
		if err != nil {
			return taskconfig.Result{}, err
		}
		proposed, err := s.node.Propose(ctx, change.RequestID, cmd)
		if err != nil {
			return taskconfig.Result{}, err
		}
		result = state.Result{Index: proposed.Index, Outcomes: proposed.Outcomes}
	}
	taskResult := taskconfig.NewResult(result.Index, result.Index, result.Outcomes)
	if kind, _ := state.FindOngoingKind(change.Kind); !kind.IsEtl {
		if d, ok := s.cluster.State().Database(database); ok {
			t, _ := d.OngoingTaskByName(taskResult.Name)
			taskResult.ID = cmp.Or(t.ID, change.ID, taskResult.ID)
		}
	}
	return taskResult, nil
}

// Check returns the error that Put would return, as far as this node can determine it. It changes
// nothing.
func (s *Service) Check(d *state.Database, change Change) error {
	_, err := s.preparePut(d, change)
	return err
}

// preparePut validates change and returns the command that stores the task. It checks as much as it
// can, because proposing the command may raise the cluster version of a single-node cluster, which
// an invalid request must not do.
func (s *Service) preparePut(d *state.Database, change Change) (cmd state.PutOngoingTask, err error) {
	kind, _ := state.FindOngoingKind(change.Kind)
	old, err := change.findReplaced(d, kind)
	if err != nil {
		return cmd, err
	}
	task := state.OngoingTask{
		Key: old.Key, ID: old.ID, Etag: cmp.Or(change.Etag, old.Etag), Kind: change.Kind,
		Name: cmp.Or(change.Name, old.Name, change.defaultName(d, kind)), Definition: change.Definition,
	}
	if kind.ConnectionType != "" {
		task.ConnectionString = state.ConnectionName{Type: kind.ConnectionType, Name: change.ConnectionString}
	}
	if err := task.Check(); err != nil {
		return cmd, err
	}
	if _, ok := d.ConnectionString(task.ConnectionString); !ok && kind.ConnectionType != "" {
		return cmd, d.MissingConnectionError(task.ConnectionString)
	}
	oldSecrets, secretsErr := s.taskSecrets(d, old)
	if change.Secrets, err = withStoredSecrets(change.Secrets, oldSecrets); err != nil {
		return cmd, cmp.Or(secretsErr, err)
	}
	if check := hooksForKind(change.Kind).Check; check != nil {
		if err := check(s.bindTask(d, task), old, &change); err != nil {
			return cmd, err
		}
	}
	task.Definition = change.Definition
	if task.Secrets, err = s.taskConfig.SealSecrets(d, change.Secrets, oldSecrets, old.Secrets); err != nil {
		return cmd, err
	}
	cmd = state.PutOngoingTask{Name: d.Name, DatabaseID: d.ID, Task: task, Paused: &change.Disabled}
	cmd.Assign, err = taskconfig.Reassign(d, old.Task(), change.assignment())
	return cmd, err
}

// findReplaced returns the task that c replaces, or the zero task if c creates a new one.
func (c *Change) findReplaced(d *state.Database, kind state.OngoingKind) (old state.OngoingTask, err error) {
	switch {
	case c.ID != 0:
		if old, err = (taskconfig.Ref{Kind: c.Kind, ID: c.ID}).FindOngoing(d); err != nil &&
			slices.ContainsFunc(taskconfig.InactiveTasks(d, kind.RecordProperty),
				func(inactive taskconfig.InactiveTask) bool { return inactive.TaskID == c.ID }) {
			err = nil // c.ID identifies an inactive task (see record.go), which the new task replaces.
		}
	case c.Replace || c.Kind == state.HubKind:
		old, _ = taskconfig.Ref{Kind: c.Kind, Name: c.Name}.FindOngoing(d)
	}
	if old.ServerWide {
		return old, &state.OngoingConflictError{Name: old.Name, Reason: state.ReasonServerWide}
	}
	return old, asUnknownTask(err)
}

func (c *Change) assignment() state.Assignment {
	return taskconfig.NewAssignment(c.Mentor, c.Pinned)
}

// defaultName returns an unused name for a task that was put without one. It returns the empty
// string for a hub, because sinks identify a hub by its name.
func (c *Change) defaultName(d *state.Database, kind state.OngoingKind) string {
	var name string
	switch {
	case kind.IsEtl:
		name = "ETL to "
	case c.Kind == state.ReplicationKind:
		name = "External Replication to "
	case c.Kind == state.SinkKind:
		name = "Replication Sink for "
	case c.Kind == state.QueueSinkKind:
		name = "Queue Sink for "
	default:
		return ""
	}
	return taskconfig.UnusedName(name+c.ConnectionString, func(name string) bool {
		_, taken := d.OngoingTaskByName(name)
		return taken
	})
}

// withStoredSecrets returns the sent secrets with each mask replaced by the stored secret. A mask
// without a stored secret is an error.
func withStoredSecrets(sent, stored map[string]string) (map[string]string, error) {
	secrets := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(sent)) {
		if secrets[name] = sent[name]; sent[name] != redact.Mask {
			continue
		}
		if secrets[name] = stored[name]; stored[name] == "" {
			return nil, &state.InvalidCommandError{
				Field: name, Reason: fmt.Sprintf("is %s, which is only a placeholder for a stored secret: send the secret itself", redact.Mask),
			}
		}
	}
	return secrets, nil
}

// taskSecrets returns the decrypted secrets of a task of d, by property name.
func (s *Service) taskSecrets(d *state.Database, t state.OngoingTask) (map[string]string, error) {
	secrets, err := s.taskConfig.OpenSecrets(d, t.Secrets)
	if err != nil {
		return nil, fmt.Errorf("the credentials of task %q cannot be read: %w", t.Name, err)
	}
	return secrets, nil
}

// SetDisabled disables or enables an ongoing task. The task keeps its ID.
func (s *Service) SetDisabled(
	ctx context.Context, requestID, database string, ref taskconfig.Ref, disable bool,
) (taskconfig.Result, error) {
	d, t, err := s.Find(ctx, database, ref)
	if err != nil {
		return taskconfig.Result{}, asUnknownTask(err)
	}
	result, err := s.node.Propose(ctx, requestID, state.ChangeTask{Name: d.Name, DatabaseID: d.ID, Task: t.Task(), Paused: &disable})
	return taskconfig.Result{ID: t.ID, Index: result.Index, Name: t.Name}, err
}

// Delete deletes an ongoing task and its position. Data that the task has sent stays at the
// destination. The task's dead letters are removed asynchronously.
//
// A retry with the same requestID returns the result of the first attempt, although the task can no
// longer be found.
func (s *Service) Delete(ctx context.Context, requestID, database string, ref taskconfig.Ref) (taskconfig.Result, error) {
	d, t, err := s.Find(ctx, database, ref)
	if previous, ok := s.cluster.State().RequestResult(requestID); ok {
		return taskconfig.NewResult(ref.ID, previous.Index, previous.Outcomes), nil
	}
	if err != nil {
		return taskconfig.Result{}, asUnknownTask(err)
	}
	result, err := s.node.Propose(ctx, requestID, state.DeleteOngoingTask{Name: d.Name, DatabaseID: d.ID, Key: t.Key})
	return taskconfig.NewResult(t.ID, result.Index, result.Outcomes), err
}
