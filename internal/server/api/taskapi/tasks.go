package taskapi

import (
	"cmp"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// taskStatusResponse is the JSON form of a task's status. Owner is the node that should run the
// task. Holder is the node that has claimed the task and has not released it yet. Term is the Raft
// log index of the entry that last claimed or restarted the task (see state.Task). Key is a hash
// that identifies the task, and from which its owner is computed. Seekable is true if the task can
// restart from a position, not only from the beginning. The embedded ongoingStatusResponse is nil
// unless the task is a state.OngoingTask: an ETL task, a queue sink, or replication with another
// cluster.
type taskStatusResponse struct {
	Database, Name, Kind string
	Key                  uint64
	State                job.TaskState
	Owner                *string
	// the reason why Owner is the task's owner, or why the task has none
	Why            string
	Holder         *string
	Term           uint64
	PreferredNode  *string
	Pinned, Paused bool
	Position       *string
	Seekable       bool
	Processed      int64
	LastProgress   *time.Time
	Lag            *taskLag
	LastError      *job.Failure
	*ongoingStatusResponse
}

// taskLag describes the work that a task has yet to do. More means that counting stopped early, so
// Items is a lower bound. Since is when the oldest item became due, or nil if that is unknown.
type taskLag struct {
	Items int64
	More  bool
	Since *time.Time
}

func (h *handler) describeTask(d *state.Database, s job.TaskStatus) taskStatusResponse {
	task, progress := s.Task, s.Progress
	m := taskStatusResponse{
		Database: d.Name, Name: task.Name, Kind: task.Kind, Key: task.Key(), State: s.State, Owner: web.NilIfEmpty(s.Owner.Tag),
		Why: s.Owner.Why, Holder: web.NilIfEmpty(task.Holder), Term: task.Term,
		PreferredNode: web.NilIfEmpty(task.Mentor), Pinned: task.Pinned, Paused: task.Paused,
		Position: web.NilIfEmpty(s.DisplayPosition()), Seekable: s.Seekable, Processed: progress.Processed,
		LastProgress: web.NilIfZero(progress.At),
	}
	if s.Lag != nil {
		m.Lag = &taskLag{Items: s.Lag.Items, More: s.Lag.More, Since: web.NilIfZero(s.Lag.Since)}
	}
	if progress.LastError.Message != "" {
		m.LastError = &progress.LastError
	}
	if task.IsOngoing() {
		m.Position = nil // set below if the task's kind can display its position
	}
	if def, _ := d.OngoingTaskByName(task.Name); def.Task() == task.TaskName {
		ongoing := h.ongoing.Describe(d, def, s)
		m.ongoingStatusResponse, m.Position, m.Seekable = newOngoingStatusResponse(ongoing), web.NilIfEmpty(ongoing.Position), ongoing.Status.Seekable
	}
	return m
}

// getClusterTasks lists the tasks of all databases.
func (h *handler) getClusterTasks(r *web.Request) error {
	clusterState := h.server.Cluster().State()
	return h.listTasks(r, clusterState, slices.Collect(clusterState.Databases())...)
}

// getTasks lists the tasks of one database.
func (h *handler) getTasks(r *web.Request) error {
	clusterState := h.server.Cluster().State()
	d, err := clusterState.Find(r.DBName)
	if err != nil {
		return err
	}
	return h.listTasks(r, clusterState, d)
}

func (h *handler) listTasks(r *web.Request, clusterState *state.State, databases ...*state.Database) error {
	tasks := []taskStatusResponse{}
	for _, d := range databases {
		for _, s := range h.server.Tasks(clusterState, d) {
			tasks = append(tasks, h.describeTask(d, s))
		}
	}
	hasLeader, _ := h.server.Cluster().HasLeader()
	return r.JSON(struct {
		NodeTag   string
		HasLeader bool
		Tasks     []taskStatusResponse
	}{h.server.NodeTag(), hasLeader, tasks})
}

func (h *handler) pauseTask(r *web.Request) error {
	return h.changeTask(r, server.TaskChange{Paused: new(true)})
}

func (h *handler) resumeTask(r *web.Request) error {
	return h.changeTask(r, server.TaskChange{Paused: new(false)})
}

func (h *handler) restartTask(r *web.Request) error {
	return h.changeTask(r, server.TaskChange{RestartFrom: cmp.Or(r.Params.Get("from"), job.Beginning)})
}

// assignTask sets the preferred node of a task, or removes the preference if the parameter "node"
// is absent. With the parameter "pin", the task never runs on another node.
func (h *handler) assignTask(r *web.Request) error {
	pin, err := r.BoolParam("pin")
	if err != nil {
		return err
	}
	node := unicode15.ToUpper(r.Params.Get("node"))
	if pin && node == "" {
		return &web.InvalidError{What: "parameter node", Want: "the tag of the node to pin the task to"}
	}
	return h.changeTask(r, server.TaskChange{Assign: &state.Assignment{Mentor: node, Pinned: pin}})
}

// changeTask applies change to the task in the parameter "name", and responds with the task's new
// status.
func (h *handler) changeTask(r *web.Request, change server.TaskChange) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the name of a task, such as Expiration"}
	}
	result, err := h.server.ChangeTask(r.HTTP.Context(), r.RaftRequestID(), r.DBName, name, change)
	if err != nil {
		return err
	}
	task, err := h.server.Task(r.DBName, name)
	if err != nil {
		return err
	}
	d, err := h.server.Cluster().State().Find(r.DBName)
	if err != nil {
		return err
	}
	return r.JSON(struct {
		RaftCommandIndex uint64
		Task             taskStatusResponse
	}{result.Index, h.describeTask(d, task)})
}
