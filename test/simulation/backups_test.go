package simulation_test

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// backupProposals lists functions that build backup commands, or return nil to propose nothing.
// Their second argument names the checked database. The list is separate from the variable
// proposals (cluster_actions_test.go), because in a single list each command would come up in too
// few seeds.
var backupProposals = []func(c *client, name string) state.Command{
	nextBackupCommand,
	nextServerWideBackupCommand,
	// No node runs this restore, as if its node had crashed. The node named in the command
	// therefore treats the restore as interrupted, and deletes the database.
	func(c *client, _ string) state.Command {
		id := state.NewDatabaseID(c.rand)
		return state.BeginRestore{Name: "restored", Tag: c.proc.NodeTag(), DatabaseID: id, TopologyID: id, ClusterTransactionID: id}
	},
	func(c *client, name string) state.Command {
		id, _ := c.proc.Cluster().State().DatabaseID(name)
		return state.FinishRestore{Name: name, DatabaseID: id}
	},
	func(_ *client, name string) state.Command { return state.ResumeTasks{Name: name} },
}

// administerBackups picks one of backupProposals, and proposes its command twice. The command is
// built from the current cluster state each time, so the second one may undo the first, as a delete
// undoes a create, or repeat it.
func administerBackups(c *client) {
	proposal := backupProposals[c.rand.IntN(len(backupProposals))]
	for range 2 {
		if cmd := proposal(c, dbName); cmd != nil {
			// the final checks verify the outcome
			_, _ = c.proc.Cluster().Propose(c.ctx, cluster.Proposal{Command: cmd})
		}
	}
}

// yearlyBackup is due on July 1, and so never during a run, whose clock starts on January 1. Its
// task is claimed, moved and deleted, but writes no files.
var yearlyBackup = json.RawMessage(`{"FullBackupFrequency":"0 0 1 7 *","LocalSettings":{"FolderPath":"/backups"}}`)

// nextBackupCommand returns a command that creates a backup task if the checked database has none.
// Otherwise the command deletes the task or renames it. A created or renamed task is sometimes
// paused.
func nextBackupCommand(c *client, _ string) state.Command {
	d, ok := c.proc.Cluster().State().Database(dbName)
	if !ok {
		return nil
	}
	b := state.Backup{ByOperator: true, Definition: yearlyBackup}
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

// nextServerWideBackupCommand returns a command that creates a server-wide backup if there is none.
// Otherwise it returns a command that deletes the backup, or sometimes nil.
func nextServerWideBackupCommand(c *client, _ string) state.Command {
	if all := c.proc.Cluster().State().ServerWideBackups; len(all) > 0 {
		if c.rand.IntN(3) == 0 {
			return nil
		}
		return state.DeleteServerWideBackup{ID: all[0].ID}
	}
	return state.PutServerWideBackup{
		Backup: state.ServerWideBackup{Backup: state.Backup{Name: "all", ByOperator: true, Definition: yearlyBackup}, Excluded: []string{"side0"}},
	}
}
