package transfer

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
)

// encodeBackupTasks returns the database's backup tasks, except for server-wide ones, in the
// clients' format and with their secrets masked. It returns nil if there are none.
//
// Apart from d.Backups, the database record may have a field named state.BackupsProperty, which the
// server stores but does not interpret. That field is not exported, because its tasks never run and
// may contain plaintext credentials.
func encodeBackupTasks(d *state.Database) ([]byte, error) {
	var list []backupdef.Task
	for _, b := range d.Backups {
		if b.ServerWide {
			continue
		}
		stored, err := backupdef.Parse(b.Definition)
		if err != nil {
			return nil, fmt.Errorf("backup task %q: %w", b.Name, err)
		}
		task := backupdef.Task{TaskID: b.ID, Name: b.Name, Disabled: d.Task(b.Task()).Paused}
		task.Definition, _ = stored.Split()
		list = append(list, task)
	}
	if list == nil {
		return nil, nil
	}
	return state.Marshal(list)
}

// importBackupTasks creates the backup tasks in list. They are disabled, and have no secrets even
// if the file has some. They also lack the approval that an operator must give to a task that needs
// privileges, such as running a program (see state.Backup.ByOperator). A task that is invalid or
// conflicts with an existing one is skipped with a note.
func (imp *importer) importBackupTasks(ctx context.Context, list jsondoc.Value, log *messageLog) error {
	if list.Kind() != jsondoc.Array {
		return &dump.ShapeError{Msg: state.BackupsProperty + " of the database record must be an array"}
	}
	for item := range list.Items() {
		name, err := imp.putBackupTask(ctx, item)
		switch kind := fault.Of(err); {
		case err == nil:
			log.note("backup task %q was imported disabled: check its targets, enter its credentials and key again if it has any, and enable it",
				name)
		case kind == fault.Invalid || kind == fault.Conflict:
			log.omit("%v", &skippedError{"backup task", stringField(item, "Name"), err})
		default:
			return err
		}
	}
	return nil
}

func (imp *importer) putBackupTask(ctx context.Context, item jsondoc.Value) (name string, err error) {
	task, err := backupdef.Parse(item.Raw())
	if err == nil {
		err = task.Validate()
	}
	if err != nil {
		return "", err
	}
	record, err := imp.cluster.Record()
	if err != nil {
		return "", err
	}
	if name = task.Name; name == "" {
		// Treat no name as taken, so that the generated name is always the same, and a repeated
		// import finds the task.
		name = task.UnusedName(func(string) bool { return false })
	}
	masked, _ := task.Split()
	return name, imp.cluster.Propose(ctx, state.PutBackup{
		Name: record.Name, DatabaseID: record.ID,
		Backup: state.Backup{Name: name, Definition: state.MustMarshal(masked)}, Paused: new(true),
	})
}
