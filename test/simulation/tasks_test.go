package simulation_test

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// taskActions give the tasks work, and move them between nodes.
var taskActions = []action{
	{"put expiring", 5, putExpiring},
	{"change task", 4, changeTask},
}

// taskNames are the tasks that newDatabase and startJobs configure.
var taskNames = []string{"Expiration", "ConflictResolution", "Refresh", "TimeSeriesPolicies"}

func putExpiring(c *client) error {
	return c.runCommand(&database.Put{
		In: docstore.Put{ID: fmt.Sprint("expiring/", c.number), Data: c.parseDoc(`{"@metadata":{"@collection":"Expiring","@expires":"1990-01-01T00:00:00Z"}}`)},
	})
}

// changeTask pauses or resumes a random task, restarts it from the beginning, or gives it another
// preferred node (Assignment.Mentor), to which it is sometimes pinned.
func changeTask(c *client) error {
	var change server.TaskChange
	switch nodes := c.proc.Cluster().State().Nodes; c.rand.IntN(4) {
	case 0:
		change.Paused = new(c.rand.IntN(2) == 0)
	case 1:
		change.RestartFrom = job.Beginning
	default:
		change.Assign = &state.Assignment{Mentor: nodes[c.rand.IntN(len(nodes))].Tag, Pinned: c.rand.IntN(4) == 0}
	}
	name := taskNames[c.rand.IntN(len(taskNames))]
	c.traceDetail = " " + name
	_, err := c.proc.ChangeTask(c.ctx, "", dbName, name, change)
	return c.errOrDied(err)
}

// checkTasks resumes all tasks. It then checks that each one runs on exactly one node, that all
// nodes report that node as its owner, and that no expired document remains.
func (sim *simulation) checkTasks(size int) {
	sim.waitUntil("each task has one owner", 2*convergeTimeout, func() string {
		for _, name := range taskNames {
			if problem := sim.resumeAndCheckTask(size, name); problem != "" {
				return name + ": " + problem
			}
		}
		return ""
	})
}

// resumeAndCheckTask resumes the named task if it is paused. It describes the first condition of
// checkTasks that the task does not meet yet, or returns "". The task counts as running on a node
// if the job there has scheduled its next pass.
func (sim *simulation) resumeAndCheckTask(size int, name string) string {
	var owners, running []string
	for _, n := range sim.replicaNodes(size) {
		proc := n.current()
		if proc.db(sim.t.Context()) == nil {
			return n.address + " has not opened the database"
		}
		t, err := proc.Task(dbName, name)
		if err == nil && t.Task.Paused {
			_, err = proc.ChangeTask(sim.t.Context(), "", dbName, name, server.TaskChange{Paused: new(false)})
		}
		if err != nil || t.State != job.Active || name == "Expiration" && (t.Lag == nil || t.Lag.Items > 0) {
			return fmt.Sprintf("%s reports the state %s, the owner %+v, the lag %+v and the error %v; want an active task, and for Expiration no lag", n.address, t.State, t.Owner, t.Lag, err)
		}
		owners = append(owners, t.Owner.Tag)
		jobs, _ := proc.Jobs(sim.t.Context(), dbName)
		if slices.ContainsFunc(jobs, func(s job.State) bool { return s.Name == name && !s.NextRunAt.IsZero() }) {
			running = append(running, proc.NodeTag())
		}
	}
	if owners = slices.Compact(owners); len(owners) != 1 || !slices.Equal(owners, running) {
		return fmt.Sprintf("the nodes report the owners %v and the task runs on %v, want the same single node", owners, running)
	}
	return ""
}
