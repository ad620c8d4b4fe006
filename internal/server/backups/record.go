package backups

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
)

// Clients read backup tasks from the property PeriodicBackups of a database record. Entries that
// clients have written to that property, with this or an earlier release, are inactive: they are
// stored and listed next to the real tasks, but never run.

// RedactedBackup returns a backup task of d as clients read it, with masks in place of secrets.
func RedactedBackup(d *state.Database, b state.Backup) backupdef.Task {
	t := d.Task(b.Task())
	redacted := redactedTask(b, t.Paused, state.Assignment{Mentor: t.Mentor, Pinned: t.Pinned})
	if b.ServerWide {
		redacted.Definition = redacted.InDatabase(backupFolder(d))
	}
	return redacted
}

// RedactedServerWideBackup is like RedactedBackup for a server-wide task.
func RedactedServerWideBackup(b state.ServerWideBackup) backupdef.Task {
	redacted := redactedTask(b.Backup, b.Paused, b.Assign)
	redacted.ExcludedDatabases = append([]string{}, b.Excluded...)
	return redacted
}

func redactedTask(b state.Backup, paused bool, assign state.Assignment) backupdef.Task {
	stored, _ := backupdef.Parse(b.Definition) // an invalid definition is reported when the task runs
	t := backupdef.Task{
		TaskID: b.ID, Name: b.Name, Disabled: paused, PinToMentorNode: assign.Pinned,
		CreatedAt: b.CreatedAt.UTC().Format("2006-01-02T15:04:05.0000000Z"),
	}
	if t.Definition, _ = stored.Split(); assign.Mentor != "" {
		t.MentorNode = &assign.Mentor
	}
	return t
}

// AddToRecord returns a copy of d whose record lists its backup tasks, with masks in place of
// secrets. It returns d itself if there are none.
func AddToRecord(d *state.Database) *state.Database {
	if len(d.Backups) == 0 {
		return d
	}
	var list, inactive []json.RawMessage
	for _, b := range d.Backups {
		list = append(list, state.MustMarshal(RedactedBackup(d, b)))
	}
	// The error is ignored: a value that is not an array cannot be merged with the tasks.
	_ = json.Unmarshal(d.Field(state.BackupsProperty), &inactive)
	return d.WithField(state.BackupsProperty, state.MustMarshal(append(list, inactive...)))
}

// RemoveFromRecord undoes AddToRecord for a record that a client sends back. It returns an error if
// the client has changed a task in the record, because ignoring the change would look like success.
func RemoveFromRecord(d *state.Database, record json.RawMessage) (json.RawMessage, error) {
	return taskconfig.MapProperties(record, func(name string, value jsondoc.Value) ([]byte, error) {
		if name != state.BackupsProperty || value.Kind() != jsondoc.Array {
			return value.Raw(), nil
		}
		return filterInactiveTasks(d, value)
	})
}

// filterInactiveTasks returns the inactive entries of the JSON array tasks: all but the entries
// that AddToRecord has added. It returns an error if one of the added entries was modified. An
// inactive entry may have the same TaskId as a real task, and is then recognized by its different
// name.
func filterInactiveTasks(d *state.Database, tasks jsondoc.Value) ([]byte, error) {
	inactive := []json.RawMessage{}
	for item := range tasks.Items() {
		task, _ := backupdef.Parse(item.Raw())
		b, hasActiveID := d.BackupByID(task.TaskID)
		isStoredAsInactive := slices.Contains(taskconfig.InactiveTasks(d, state.BackupsProperty),
			taskconfig.InactiveTask{TaskID: task.TaskID, Name: task.Name, Disabled: task.Disabled})
		switch {
		case !hasActiveID || isStoredAsInactive && task.Name != b.Name:
			inactive = append(inactive, item.Raw())
		case !isSameTask(task, RedactedBackup(d, b)):
			return nil, &state.BackupConflictError{
				Name:   b.Name,
				Reason: "differs from the one in this record: read the record again, and change backup tasks with POST /databases/{db}/admin/periodic-backup",
			}
		}
	}
	return state.MustMarshal(inactive), nil
}

// isSameTask reports whether two tasks agree in the properties that every client sends back
// unchanged. It ignores the other properties, including SFTP targets, because clients with typed
// records drop the properties that they do not know.
func isSameTask(a, b backupdef.Task) bool {
	commonFields := func(t backupdef.Task) []byte {
		var locations []string
		for _, dest := range t.Enabled() {
			if dest.SFTP == nil {
				locations = append(locations, dest.Location())
			}
		}
		return state.MustMarshal([]any{t.Name, t.Disabled, t.BackupType, t.FullBackupFrequency, t.IncrementalBackupFrequency, locations})
	}
	return bytes.Equal(commonFields(a), commonFields(b))
}
