package simulation_test

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// nowhere needs a driver that no simulated node has. So its task is claimed, fails, moves and is deleted, and sends nothing.
var nowhere = state.ConnectionString{
	ConnectionName: state.ConnectionName{Type: "Sql", Name: "nowhere"},
	Definition:     json.RawMessage(`{"Name":"nowhere","Type":"Sql","FactoryName":"None","ConnectionString":"Host=nowhere"}`),
}

// administerOngoing takes a few steps in the life of an ongoing task, or of a server-wide replication. Other clients take the same steps meanwhile.
func administerOngoing(c *client) {
	step := nextOfOngoing
	if c.rand.IntN(3) == 0 {
		step = nextOfServerWide
	}
	for range 2 + c.rand.IntN(3) {
		if cmd := step(c); cmd != nil {
			_, _ = c.l.Cluster().Propose(c.ctx, cluster.Proposal{Command: cmd}) // the checks at the end see what has come of it
		}
	}
}

func nextOfOngoing(c *client) state.Command {
	d, ok := c.l.Cluster().State().Database(dbName)
	if !ok {
		return nil
	}
	users, mayEnd := d.UsersOf(nowhere.ConnectionName), c.rand.IntN(3) > 0
	t := state.OngoingTask{Kind: state.SQLEtlKind, ConnectionString: nowhere.ConnectionName, Definition: json.RawMessage(`{"EtlType":"Sql"}`)}
	if len(users) > 0 {
		t, _ = d.OngoingByName(users[0])
	}
	switch _, exists := d.ConnectionString(nowhere.ConnectionName); {
	case !exists:
		return state.PutConnectionString{Name: d.Name, DatabaseID: d.ID, String: nowhere}
	case t.Key != 0 && mayEnd:
		return state.DeleteOngoingTask{Name: d.Name, DatabaseID: d.ID, Key: t.Key}
	case c.rand.IntN(3) == 0: // refused while it is in use
		return state.DeleteConnectionString{Name: d.Name, DatabaseID: d.ID, String: nowhere.ConnectionName}
	}
	t.Name = fmt.Sprint("etl ", c.number)
	return state.PutOngoingTask{Name: d.Name, DatabaseID: d.ID, Task: t, Paused: new(c.rand.IntN(4) == 0)}
}

// nextOfServerWide keeps it paused, so that no node connects, and away from the database whose tombstones the checks count.
func nextOfServerWide(c *client) state.Command {
	if all := c.l.Cluster().State().ServerWideReplications; len(all) > 0 {
		return state.DeleteServerWideReplication{Key: all[0].Task.Key}
	}
	return state.PutServerWideReplication{Replication: state.ServerWideReplication{
		Task: state.OngoingTask{Name: "all", Definition: json.RawMessage(`{}`)}, To: state.ConnectionString{Definition: json.RawMessage(`{"Type":"Raven"}`)},
		Paused: true, Excluded: []string{dbName},
	}}
}
