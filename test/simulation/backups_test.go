package simulation_test

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// yearly is never due in a run. So its task is claimed, moved and deleted, and writes no files.
var yearly = json.RawMessage(`{"FullBackupFrequency":"0 0 1 7 *","LocalSettings":{"FolderPath":"/backups"}}`)

// scheduleBackup creates, renames, disables or deletes a backup task.
func scheduleBackup(c *client, _ string) state.Command {
	d, ok := c.l.Cluster().State().Database(dbName)
	if !ok {
		return nil
	}
	b := state.Backup{ByOperator: true, Definition: yearly}
	for _, old := range d.Backups {
		if old.ServerWide {
			continue
		}
		if b = old; c.rand.IntN(3) > 0 {
			return state.DeleteBackup{Name: d.Name, DatabaseID: d.ID, ID: old.ID}
		}
	}
	b.Name = fmt.Sprint("backup ", c.number)
	return state.PutBackup{Name: d.Name, DatabaseID: d.ID, Backup: b, Paused: new(c.rand.IntN(4) == 0)}
}

func scheduleServerWideBackup(c *client, name string) state.Command {
	if all := c.l.Cluster().State().ServerWideBackups; len(all) > 0 {
		return state.DeleteServerWideBackup{ID: all[0].ID}
	}
	return state.PutServerWideBackup{Backup: state.ServerWideBackup{Backup: state.Backup{Name: "all", ByOperator: true, Definition: yearly}, Excluded: []string{name}}}
}
