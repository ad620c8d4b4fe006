package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// PutBackup creates or replaces a backup schedule of the database Name. If Paused or Assign is nil,
// the schedule's task keeps its current value. The outcome contains the schedule's name. Errors:
// *DatabaseMissingError, *BackupMissingError, *BackupConflictError, *NodeMissingError,
// *InvalidCommandError.
type PutBackup struct {
	Name, DatabaseID string
	// Backup is the new schedule. To replace a schedule, it must have that schedule's ID and
	// current Etag. If the ID is 0, the schedule is new, and the entry's index becomes its ID.
	Backup Backup
	Paused *bool       `json:",omitempty"`
	Assign *Assignment `json:",omitempty"`
}

// DeleteBackup removes a backup schedule and its task. Errors: *DatabaseMissingError,
// *BackupMissingError, *BackupConflictError.
type DeleteBackup struct {
	Name, DatabaseID string
	ID               uint64
}

// PutServerWideBackup is PutBackup for all databases. Errors: *BackupMissingError,
// *BackupConflictError, *NodeMissingError, *InvalidCommandError.
type PutServerWideBackup struct{ Backup ServerWideBackup }

// DeleteServerWideBackup removes a server-wide schedule from all databases. The error is a
// *BackupMissingError.
type DeleteServerWideBackup struct{ ID uint64 }

// Type returns the command's name in the log.
func (PutBackup) Type() string { return "PutBackup" }

// Type returns the command's name in the log.
func (DeleteBackup) Type() string { return "DeleteBackup" }

// Type returns the command's name in the log.
func (PutServerWideBackup) Type() string { return "PutServerWideBackup" }

// Type returns the command's name in the log.
func (DeleteServerWideBackup) Type() string { return "DeleteServerWideBackup" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (PutBackup) ClusterVersion() int { return BackupsVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (DeleteBackup) ClusterVersion() int { return BackupsVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (PutServerWideBackup) ClusterVersion() int { return BackupsVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (DeleteServerWideBackup) ClusterVersion() int { return BackupsVersion }

func (s *State) putBackup(e Entry, cmd PutBackup) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	if old, ok := d.BackupByID(cmd.Backup.ID); ok && old.ServerWide {
		return nil, nil, d.checkOwnBackup(old.Task())
	}
	if prefix := unicode15.ToLower(ServerWidePrefix); strings.HasPrefix(unicode15.ToLower(cmd.Backup.Name), prefix) {
		return nil, nil, &InvalidCommandError{Field: "Name", Reason: fmt.Sprintf("must not start with %q", ServerWidePrefix)}
	}
	b, err := prepareBackup(e, cmd.Backup, slices.DeleteFunc(slices.Clone(d.Backups), func(b Backup) bool { return b.ServerWide }))
	if err != nil {
		return nil, nil, err
	}
	d = d.withoutOpaqueTask(BackupsProperty, b.Name).modifiedBy(e)
	if err := d.changeTask(e, d.setBackup(e, b), ChangeTask{Paused: cmd.Paused, Assign: cmd.Assign}); err != nil {
		return nil, nil, err
	}
	return s.withDatabase(d), doneOutcomes(b.Name), nil
}

// prepareBackup validates b against the existing schedules, one of which it may replace, and
// returns it in the form to store. The Etag stays the same if nothing changes, so that a running
// backup continues.
func prepareBackup(e Entry, b Backup, existing []Backup) (Backup, error) {
	if err := b.check(); err != nil {
		return b, err
	}
	if slices.ContainsFunc(existing, func(o Backup) bool { return o.ID != b.ID && strings.EqualFold(o.Name, b.Name) }) {
		return b, &BackupConflictError{Name: b.Name, Reason: "already exists: send its TaskId to change it, or choose another name"}
	}
	b.ServerWide = false
	i := slices.IndexFunc(existing, func(o Backup) bool { return o.ID == b.ID })
	switch {
	case b.ID == 0 && len(existing) >= BackupsMax:
		return b, &InvalidCommandError{
			Field: "Backup", Reason: fmt.Sprintf("would exceed the limit of %d backup tasks: delete unused ones", BackupsMax),
		}
	case b.ID == 0:
		b.ID, b.Etag, b.CreatedAt = e.Index, e.Index, e.At
		return b, nil
	case i < 0:
		return b, &BackupMissingError{ID: b.ID}
	}
	old := existing[i]
	if b.Etag != old.Etag {
		return b, &BackupConflictError{Name: old.Name, Reason: reasonConcurrentChange}
	}
	if b.Name != old.Name || b.ByOperator != old.ByOperator || !bytes.Equal(b.Definition, old.Definition) ||
		!bytes.Equal(b.Secrets, old.Secrets) {
		b.Etag = e.Index
	}
	b.CreatedAt = old.CreatedAt
	return b, nil
}

// setBackup stores b in d, which must be a copy from withClonedTasks. It removes b's task from d
// and returns it, and the caller must store the task again. A new or renamed task gets a new
// Task.Term without a holder, and a renamed task keeps its progress.
func (d *Database) setBackup(e Entry, b Backup) Task {
	var t Task
	if old, ok := d.BackupByID(b.ID); ok {
		t = d.Task(old.Task())
		d.removeBackup(old)
	}
	if t.TaskName != b.Task() {
		t.TaskName, t.Term, t.Holder, t.Sequence = b.Task(), e.Index, "", 0
	}
	d.Backups = append(slices.Clone(d.Backups), b)
	slices.SortFunc(d.Backups, func(a, b Backup) int { return cmp.Compare(a.ID, b.ID) })
	return t
}

// removeBackup removes a schedule and its task from d, which must be a copy from withClonedTasks.
func (d *Database) removeBackup(b Backup) {
	d.Backups = slices.DeleteFunc(slices.Clone(d.Backups), func(o Backup) bool { return o.ID == b.ID })
	if i, ok := d.findTask(b.Task()); ok {
		d.Tasks = slices.Delete(d.Tasks, i, i+1)
	}
}

// withoutOpaqueTask returns d without the task called taskName in the opaque property propertyName,
// which is a JSON array of task definitions that a client has put into the record. Such a
// definition is only stored and never runs, so callers remove it when a real task takes its name.
func (d *Database) withoutOpaqueTask(propertyName, taskName string) *Database {
	var items []json.RawMessage
	if json.Unmarshal(d.Field(propertyName), &items) != nil {
		return d
	}
	remaining := slices.DeleteFunc(items, func(text json.RawMessage) bool {
		var item struct{ Name string }
		return json.Unmarshal(text, &item) == nil && strings.EqualFold(item.Name, taskName)
	})
	if len(remaining) == len(items) {
		return d
	}
	return d.WithField(propertyName, MustMarshal(remaining))
}

// checkOwnBackup returns an error unless name is the task of one of the database's own schedules,
// as opposed to a server-wide one.
func (d *Database) checkOwnBackup(name TaskName) error {
	switch b, _ := d.Backup(name.Name); {
	case d.isOrphanTask(name):
		return &BackupMissingError{Name: name.Name}
	case b.ServerWide:
		return &BackupConflictError{Name: b.Name, Reason: ReasonServerWide}
	}
	return nil
}

func (s *State) deleteBackup(e Entry, cmd DeleteBackup) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	b, ok := d.BackupByID(cmd.ID)
	if !ok {
		return nil, nil, &BackupMissingError{ID: cmd.ID}
	}
	if err := d.checkOwnBackup(b.Task()); err != nil {
		return nil, nil, err
	}
	d.removeBackup(b)
	return s.withDatabase(d.modifiedBy(e)), doneOutcomes(b.Name), nil
}

func (s *State) putServerWideBackup(e Entry, cmd PutServerWideBackup) (*State, []Outcome, error) {
	b := cmd.Backup
	existing := make([]Backup, len(s.ServerWideBackups))
	for i := range existing {
		existing[i] = s.ServerWideBackups[i].Backup
	}
	var err error
	if b.Backup, err = prepareBackup(e, b.Backup, existing); err != nil {
		return nil, nil, err
	}
	b.ServerWide = true
	i := slices.IndexFunc(existing, func(o Backup) bool { return o.ID == b.ID })
	var previous Assignment
	if i >= 0 {
		previous = s.ServerWideBackups[i].Assign
	}
	if err := s.checkServerWide(b.Assign, previous, b.Excluded); err != nil {
		return nil, nil, err
	}
	excluded := databaseKeySet(b.Excluded)
	next := s.withEachDatabase(func(d *Database) *Database {
		if excluded[Key(d.Name)] {
			return d.withoutBackup(e, b.ID)
		}
		return d.withServerWideBackup(e, b)
	})
	if next.ServerWideBackups = slices.Clone(s.ServerWideBackups); i >= 0 {
		next.ServerWideBackups[i] = b
	} else {
		next.ServerWideBackups = append(next.ServerWideBackups, b)
	}
	return next, doneOutcomes(b.Name), nil
}

// checkServerWide validates the assignment and the excluded databases of a server-wide task.
// previous is the task's assignment before the change. If the preferred node (Assignment.Mentor) is
// the same in both, it is accepted even if it has left the cluster.
func (s *State) checkServerWide(assignment, previous Assignment, excluded []string) error {
	switch _, isNode := s.Node(assignment.Mentor); {
	case assignment.Mentor != "" && !isNode && previous.Mentor != assignment.Mentor:
		return &NodeMissingError{Tag: assignment.Mentor}
	case assignment.Mentor == "" && assignment.Pinned:
		return &InvalidCommandError{Field: "Pinned", Reason: "needs a preferred node"}
	case len(excluded) > namesMax:
		return &InvalidCommandError{Field: "ExcludedDatabases", Reason: fmt.Sprintf("has more than %d names", namesMax)}
	}
	for _, name := range excluded {
		if err := ValidateName(name); err != nil {
			return err
		}
	}
	return nil
}

func (s *State) deleteServerWideBackup(e Entry, cmd DeleteServerWideBackup) (*State, []Outcome, error) {
	i := slices.IndexFunc(s.ServerWideBackups, func(b ServerWideBackup) bool { return b.ID == cmd.ID })
	if i < 0 {
		return nil, nil, &BackupMissingError{ID: cmd.ID}
	}
	next := s.withEachDatabase(func(d *Database) *Database { return d.withoutBackup(e, cmd.ID) })
	next.ServerWideBackups = slices.Concat(s.ServerWideBackups[:i], s.ServerWideBackups[i+1:])
	return next, doneOutcomes(s.ServerWideBackups[i].Name), nil
}

func (s *State) withEachDatabase(change func(*Database) *Database) *State {
	next := *s
	next.databases = maps.Clone(s.databases)
	for key, d := range s.databases {
		next.databases[key] = change(d)
	}
	return &next
}

func databaseKeySet(names []string) map[string]bool {
	keys := make(map[string]bool, len(names))
	for _, name := range names {
		keys[Key(name)] = true
	}
	return keys
}

// withServerWideBackupUnlessExcluded adds a server-wide schedule to a newly created database,
// unless the schedule excludes it.
func (d *Database) withServerWideBackupUnlessExcluded(e Entry, b ServerWideBackup) *Database {
	if databaseKeySet(b.Excluded)[Key(d.Name)] {
		return d
	}
	return d.withServerWideBackup(e, b)
}

// withServerWideBackup returns a copy of d that has its own copy of a server-wide schedule.
func (d *Database) withServerWideBackup(e Entry, serverWide ServerWideBackup) *Database {
	b := serverWide.Backup
	// CreatedAt is the time when this database got the schedule, so earlier scheduled runs do not
	// count as missed.
	b.Name, b.CreatedAt = ServerWidePrefix+b.Name, e.At
	if old, ok := d.BackupByID(b.ID); ok {
		b.CreatedAt = old.CreatedAt
	}
	next := d.withClonedTasks().modifiedBy(e)
	t := next.setBackup(e, b)
	next.addServerWideTask(t, serverWide.Paused, serverWide.Assign)
	return next
}

// addServerWideTask stores t without the checks of putTask, because the limits of one database must
// not block a server-wide task.
func (d *Database) addServerWideTask(t Task, paused bool, assignment Assignment) {
	t.Paused, t.Mentor, t.Pinned = paused, assignment.Mentor, assignment.Pinned
	i, _ := d.findTask(t.TaskName)
	d.Tasks = slices.Insert(d.Tasks, i, &t)
}

func (d *Database) withoutBackup(e Entry, id uint64) *Database {
	b, ok := d.BackupByID(id)
	if !ok {
		return d
	}
	next := d.withClonedTasks().modifiedBy(e)
	next.removeBackup(b)
	return next
}
