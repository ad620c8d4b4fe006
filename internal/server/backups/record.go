package backups

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
)

// Clients read backup tasks in the member PeriodicBackups of a record. What they put there, now or with an earlier release, is kept beside those, and never runs.

// RedactedBackup returns a backup task of d as clients read it, with masks in place of secrets.
func RedactedBackup(d *state.Database, b state.Backup) definition.Task {
	t := d.Task(b.Task())
	shown := shownTask(b, t.Paused, state.Assignment{Mentor: t.Mentor, Pinned: t.Pinned})
	if b.ServerWide {
		shown.Definition = shown.InDatabase(backupFolder(d))
	}
	return shown
}

// RedactedServerWideBackup is like RedactedBackup for a server-wide task.
func RedactedServerWideBackup(b state.ServerWideBackup) definition.Task {
	shown := shownTask(b.Backup, b.Paused, b.Assign)
	shown.ExcludedDatabases = append([]string{}, b.Excluded...)
	return shown
}

func shownTask(b state.Backup, paused bool, to state.Assignment) definition.Task {
	stored, _ := definition.Parse(b.Definition) // one that cannot be read says so when it runs
	t := definition.Task{
		TaskID: b.ID, Name: b.Name, Disabled: paused, PinToMentorNode: to.Pinned,
		CreatedAt: b.CreatedAt.UTC().Format("2006-01-02T15:04:05.0000000Z"),
	}
	if t.Definition, _ = stored.Split(); to.Mentor != "" {
		t.MentorNode = &to.Mentor
	}
	return t
}

// AddToRecord returns a copy of d whose record lists its backup tasks, with masks in place of
// secrets. It returns d itself if there are none.
func AddToRecord(d *state.Database) *state.Database {
	if len(d.Backups) == 0 {
		return d
	}
	var list, kept []json.RawMessage
	for _, b := range d.Backups {
		list = append(list, state.MustMarshal(RedactedBackup(d, b)))
	}
	_ = json.Unmarshal(d.Field(state.RecordBackups), &kept) // what is no list cannot stand beside them
	return d.WithField(state.RecordBackups, state.MustMarshal(append(list, kept...)))
}

// RemoveFromRecord undoes AddToRecord for a record that a client sends back. It returns an error if
// the client has changed a task in the record, because ignoring the change would look like success.
func RemoveFromRecord(d *state.Database, record json.RawMessage) (json.RawMessage, error) {
	return taskconfig.MapProperties(record, func(name string, value jsondoc.Value) ([]byte, error) {
		if name != state.RecordBackups || value.Kind() != jsondoc.Array {
			return value.Raw(), nil
		}
		return onlyKeptBackups(d, value)
	})
}

func onlyKeptBackups(d *state.Database, member jsondoc.Value) ([]byte, error) {
	kept := []json.RawMessage{}
	for item := range member.Items() {
		task, _ := definition.Parse(item.Raw())
		b, isOurs := d.BackupByID(task.TaskID)
		isKept := slices.Contains(taskconfig.InactiveTasks(d, state.RecordBackups), taskconfig.InactiveTask{task.TaskID, task.Name, task.Disabled})
		switch {
		case !isOurs || isKept && task.Name != b.Name:
			kept = append(kept, item.Raw())
		case !isSameTask(task, RedactedBackup(d, b)):
			return nil, &state.BackupConflictError{
				Name: b.Name,
				Why:  "differs from the one in this record: read the record again, and change backup tasks with POST /databases/{db}/admin/periodic-backup",
			}
		}
	}
	return state.MustMarshal(kept), nil
}

// isSameTask compares only what every client sends back as it has read it: those with typed records drop the properties that they do not know.
func isSameTask(a, b definition.Task) bool {
	known := func(t definition.Task) []byte {
		var places []string
		for _, to := range t.Enabled() {
			if to.SFTP == nil {
				places = append(places, to.Location())
			}
		}
		return state.MustMarshal([]any{t.Name, t.Disabled, t.BackupType, t.FullBackupFrequency, t.IncrementalBackupFrequency, places})
	}
	return bytes.Equal(known(a), known(b))
}
