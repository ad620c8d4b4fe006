package state

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// PutOngoingTask creates or replaces an ongoing task of the database Name. If Paused, Assign or
// Progress is nil, the task keeps its current value. The outcome contains the task's name. Errors:
// *DatabaseMissingError, *OngoingMissingError, *OngoingConflictError, *ConnectionMissingError,
// *ConnectionConflictError, *NodeMissingError, *InvalidCommandError.
type PutOngoingTask struct {
	Name, DatabaseID string
	// Task is the new definition. To replace a task, it must have that task's Key and current Etag.
	// If the Key is 0, the task is new, and the entry's index becomes its Key.
	Task   OngoingTask
	Paused *bool       `json:",omitempty"`
	Assign *Assignment `json:",omitempty"`
	// Copied reports that the task comes from a backup or an export. Its connection string may then
	// be missing.
	Copied bool `json:",omitempty"`
	// Progress replaces the position at which the task resumes, as ChangeTask.Restart does.
	Progress []byte `json:",omitempty"`
}

// DeleteOngoingTask removes an ongoing task and its progress. Errors: *DatabaseMissingError,
// *OngoingMissingError, *OngoingConflictError.
type DeleteOngoingTask struct {
	Name, DatabaseID string
	Key              uint64
}

// Type returns the command's name in the log.
func (PutOngoingTask) Type() string { return "PutOngoingTask" }

// Type returns the command's name in the log.
func (DeleteOngoingTask) Type() string { return "DeleteOngoingTask" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (cmd PutOngoingTask) ClusterVersion() int {
	if cmd.Task.Kind == EmbeddingsKind {
		return VectorVersion
	}
	return OngoingVersion
}

// ClusterVersion returns the lowest cluster version that supports the command.
func (DeleteOngoingTask) ClusterVersion() int { return OngoingVersion }

// StartsReplication reports whether cmd sets up replication with another cluster. Such replication
// requires only the cluster version OngoingVersion, but the caller should first raise the cluster
// to DurabilityVersion if it can. Only from that cluster version on do documents store their origin
// (ADR 0105). Without the origin, a write that the server makes by itself, such as the refresh of
// an outdated document, can win a conflict against a user's newer write.
func StartsReplication(cmd Command) bool {
	switch cmd := cmd.(type) {
	case PutOngoingTask:
		kind := cmd.Task.Kind
		return cmd.Task.Key == 0 && (kind == ReplicationKind || kind == HubKind || kind == SinkKind)
	case PutServerWideReplication:
		return true
	default:
		return false
	}
}

func (s *State) putOngoingTask(e Entry, cmd PutOngoingTask) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	if old, _ := d.OngoingTaskByKey(cmd.Task.Key); old.ServerWide {
		return nil, nil, &OngoingConflictError{Name: old.Name, Reason: ReasonServerWide}
	}
	t, err := prepareOngoingTask(e, cmd.Task,
		slices.DeleteFunc(slices.Clone(d.Ongoing), func(t OngoingTask) bool { return t.ServerWide }), OngoingTasksMax)
	if err = cmp.Or(err, checkNoPrefix(t.Name, ServerWideReplicationPrefix), d.checkTaskConnection(t, cmd.Copied)); err != nil {
		return nil, nil, err
	}
	kind, _ := FindOngoingKind(t.Kind)
	d = d.withoutOpaqueTask(kind.RecordProperty, t.Name).modifiedBy(e)
	if err := d.changeTask(e, d.setOngoingTask(e, t), ChangeTask{Paused: cmd.Paused, Assign: cmd.Assign, Restart: cmd.Progress}); err != nil {
		return nil, nil, err
	}
	return s.withDatabase(d), doneOutcomes(t.Name), nil
}

func checkNoPrefix(name, prefix string) error {
	if len(name) >= len(prefix) && strings.EqualFold(name[:len(prefix)], prefix) {
		return &InvalidCommandError{Field: "Name", Reason: fmt.Sprintf("must not start with %q", prefix)}
	}
	return nil
}

// checkTaskConnection checks that t's connection string exists, unless mayBeMissing is set. It also
// prevents a database's own tasks from using the credentials of a server-wide task.
func (d *Database) checkTaskConnection(t OngoingTask, mayBeMissing bool) error {
	switch _, ok := d.ConnectionString(t.ConnectionString); {
	case checkNoPrefix(t.ConnectionString.Name, ServerWideConnectionPrefix) != nil:
		return &ConnectionConflictError{Name: t.ConnectionString.Name, Reason: "belongs to a server-wide task: give this task one of its own"}
	case !ok && !mayBeMissing && t.ConnectionString.Type != "":
		return d.MissingConnectionError(t.ConnectionString)
	}
	return nil
}

// prepareOngoingTask validates t against the existing tasks, one of which it may replace, and
// returns it in the form to store. Except for an ETL task, the Etag stays the same if nothing
// changes, so that the task keeps running.
func prepareOngoingTask(e Entry, t OngoingTask, existing []OngoingTask, countMax int) (OngoingTask, error) {
	if err := t.Check(); err != nil {
		return t, err
	}
	size := len(t.Definition)
	for _, o := range existing {
		if o.Key == t.Key {
			continue
		}
		if size += len(o.Definition); strings.EqualFold(o.Name, t.Name) {
			return t, &OngoingConflictError{
				Name: o.Name, Reason: fmt.Sprintf("already exists, with the type %s and the TaskId %d: send that to change it, or choose another name",
					o.Kind, o.ID),
			}
		}
	}
	old, exists := findFirst(existing, func(o OngoingTask) bool { return o.Key == t.Key })
	switch {
	case size > allOngoingBytesMax:
		return t, &InvalidCommandError{
			Field: "Definition", Reason: fmt.Sprintf("would make the definitions of all ongoing tasks exceed %d bytes", allOngoingBytesMax),
		}
	case t.Key == 0 && len(existing) >= countMax:
		return t, &InvalidCommandError{Field: "Task", Reason: fmt.Sprintf("would exceed the limit of %d tasks: delete unused ones", countMax)}
	case t.Key == 0:
		old = OngoingTask{Key: e.Index, ID: e.Index, CreatedAt: e.At}
	case !exists:
		return t, &OngoingMissingError{TaskName: t.Task()}
	case t.Kind != old.Kind:
		return t, &OngoingConflictError{
			Name: old.Name, Reason: fmt.Sprintf("has the type %s, which cannot be changed: delete it, and create another", old.Kind),
		}
	case t.Etag != old.Etag:
		return t, &OngoingConflictError{Name: old.Name, Reason: reasonConcurrentChange}
	}
	t.Key, t.ID, t.CreatedAt, t.History, t.ServerWide = old.Key, old.ID, old.CreatedAt, old.History, false
	if kind, _ := FindOngoingKind(t.Kind); kind.IsEtl {
		t.ID, t.Etag = e.Index, e.Index
	}
	if t.Name != old.Name || t.ConnectionString != old.ConnectionString || !bytes.Equal(t.Definition, old.Definition) ||
		!bytes.Equal(t.Secrets, old.Secrets) {
		t.Etag = e.Index
		t.History = append([]PastDefinition{{Etag: e.Index, At: e.At, Name: t.Name, ConnectionString: t.ConnectionString.Name}},
			old.retainedHistory()...)
	}
	return t, nil
}

// retainedHistory returns the definitions of t that are kept when a new definition replaces the
// current one: the newest ones, within historyBytesMax, and leaving one of the OngoingHistoryMax
// places for the new definition.
func (t *OngoingTask) retainedHistory() []PastDefinition {
	past, size := t.Definitions(), 0
	for i, p := range past {
		if size += len(p.Definition); size > historyBytesMax || i+1 == OngoingHistoryMax {
			return past[:i]
		}
	}
	return past
}

// Definitions returns a copy of History in which the first element has the current Definition.
func (t *OngoingTask) Definitions() []PastDefinition {
	past := slices.Clone(t.History)
	if len(past) > 0 {
		past[0].Definition = t.Definition
	}
	return past
}

// setOngoingTask stores t in d, which must be a copy from withClonedTasks. It removes the
// corresponding Task from d and returns it, and the caller must store that Task again. A new or
// renamed task gets a new Task.Term without a holder, and a renamed task keeps its progress.
func (d *Database) setOngoingTask(e Entry, t OngoingTask) Task {
	var task Task
	if old, ok := d.OngoingTaskByKey(t.Key); ok {
		task = d.Task(old.Task())
		d.removeOngoingTask(old)
	}
	if task.TaskName != t.Task() {
		task.TaskName, task.Term, task.Holder, task.Sequence = t.Task(), e.Index, "", 0
	}
	d.Ongoing = append(slices.Clone(d.Ongoing), t)
	slices.SortFunc(d.Ongoing, func(a, b OngoingTask) int { return cmp.Compare(a.Key, b.Key) })
	return task
}

// removeOngoingTask removes t and its task from d, which must be a copy from withClonedTasks.
func (d *Database) removeOngoingTask(t OngoingTask) {
	d.Ongoing = slices.DeleteFunc(slices.Clone(d.Ongoing), func(o OngoingTask) bool { return o.Key == t.Key })
	if i, ok := d.findTask(t.Task()); ok {
		d.Tasks = slices.Delete(d.Tasks, i, i+1)
	}
}

func (s *State) deleteOngoingTask(e Entry, cmd DeleteOngoingTask) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	t, ok := d.OngoingTaskByKey(cmd.Key)
	switch {
	case !ok:
		return nil, nil, &OngoingMissingError{ID: cmd.Key}
	case t.ServerWide:
		return nil, nil, &OngoingConflictError{Name: t.Name, Reason: ReasonServerWide}
	}
	d.removeOngoingTask(t)
	return s.withDatabase(d.modifiedBy(e)), doneOutcomes(t.Name), nil
}

// prepareOngoingChange validates a ChangeTask for an ongoing task, and returns the Database to
// apply it to. Clients read from the record whether and where the task runs, so a change of either
// raises the record's etag.
func (d *Database) prepareOngoingChange(e Entry, cmd ChangeTask) (*Database, error) {
	switch t, _ := d.OngoingTaskByName(cmd.Task.Name); {
	case d.isOrphanTask(cmd.Task):
		return nil, &OngoingMissingError{TaskName: cmd.Task}
	case cmd.Paused == nil && cmd.Assign == nil:
		return d, nil
	case t.ServerWide:
		return nil, &OngoingConflictError{Name: t.Name, Reason: ReasonServerWide}
	}
	return d.modifiedBy(e), nil
}
