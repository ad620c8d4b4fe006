package simulation_test

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// unusableConnection needs a driver that no simulated node has. Its task is claimed, fails, moves
// and is deleted, but sends nothing.
var unusableConnection = state.ConnectionString{
	Type: "Sql", Name: "nowhere",
	Definition: json.RawMessage(`{"Name":"nowhere","Type":"Sql","FactoryName":"None","ConnectionString":"Host=nowhere"}`),
}

// administerOngoing advances the life cycle of an ongoing task, or of a server-wide replication, by
// a few steps. Other clients take the same steps concurrently.
func administerOngoing(c *client) {
	step := nextOngoingCommand
	if c.rand.IntN(3) == 0 {
		step = nextServerWideCommand
	}
	for range 2 + c.rand.IntN(3) {
		if cmd := step(c); cmd != nil {
			// the final checks verify the outcome
			_, _ = c.proc.Cluster().Propose(c.ctx, cluster.Proposal{Command: cmd})
		}
	}
}

// nextOngoingCommand returns the next command in the life cycle of an ETL task on the checked
// database, or nil. It first creates the connection string unusableConnection. After that, it
// creates, renames or deletes the task that uses it, or tries to delete the connection string. A
// task's Key is 0 until the task exists.
func nextOngoingCommand(c *client) state.Command {
	d, ok := c.proc.Cluster().State().Database(dbName)
	if !ok {
		return nil
	}
	existingTaskNames, mayDelete := d.TasksUsingConnection(unusableConnection.ConnectionName), c.rand.IntN(3) > 0
	t := state.OngoingTask{Kind: state.SQLEtlKind, ConnectionString: unusableConnection.ConnectionName, Definition: json.RawMessage(`{"EtlType":"Sql"}`)}
	if len(existingTaskNames) > 0 {
		t, _ = d.OngoingTaskByName(existingTaskNames[0])
	}
	switch _, exists := d.ConnectionString(unusableConnection.ConnectionName); {
	case !exists:
		return state.PutConnectionString{Name: d.Name, DatabaseID: d.ID, String: unusableConnection}
	case t.Key != 0 && mayDelete:
		return state.DeleteOngoingTask{Name: d.Name, DatabaseID: d.ID, Key: t.Key}
	case c.rand.IntN(3) == 0: // rejected while a task uses the connection string
		return state.DeleteConnectionString{Name: d.Name, DatabaseID: d.ID, String: unusableConnection.ConnectionName}
	}
	t.Name = fmt.Sprint("etl ", c.number)
	return state.PutOngoingTask{Name: d.Name, DatabaseID: d.ID, Task: t, Paused: new(c.rand.IntN(4) == 0)}
}

// nextServerWideCommand returns a command that creates a server-wide replication, or deletes it if
// it exists. The replication is paused, so that no node connects. It excludes the checked database,
// so that it does not affect which tombstones that database retains.
func nextServerWideCommand(c *client) state.Command {
	if replications := c.proc.Cluster().State().ServerWideReplications; len(replications) > 0 {
		return state.DeleteServerWideReplication{Key: replications[0].Task.Key}
	}
	return state.PutServerWideReplication{Replication: state.ServerWideReplication{
		Task: state.OngoingTask{Name: "all", Definition: json.RawMessage(`{}`)}, To: state.ConnectionString{Definition: json.RawMessage(`{"Type":"Raven"}`)},
		Paused: true, Excluded: []string{dbName},
	}}
}
