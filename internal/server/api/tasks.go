package api

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// taskFigures are one task, as routes tell it.
type taskFigures struct {
	Database, Name, Kind string
	Key                  uint64
	State                job.TaskState
	Owner                *string
	Why                  string
	Holder               *string
	Term                 uint64
	PreferredNode        *string
	Pinned, Paused       bool
	Position             *string
	Seekable             bool
	Processed            int64
	LastProgress         *time.Time
	Lag                  *taskLag
	LastError            *job.Failure
	*ongoingFigures
}

type taskLag struct {
	Items int64
	More  bool
	Since *time.Time
}

func (h *handler) figuresOfTask(d *state.Database, s job.TaskStatus) taskFigures {
	t, p := s.Task, s.Progress
	told := taskFigures{
		Database: d.Name, Name: t.Name, Kind: t.Kind, Key: t.Key(), State: s.State, Owner: optional(s.Owner.Tag), Why: s.Owner.Why, Holder: optional(t.Holder), Term: t.Term,
		PreferredNode: optional(t.Mentor), Pinned: t.Pinned, Paused: t.Paused, Position: optional(s.ShownPosition()), Seekable: s.Seekable, Processed: p.Processed, LastProgress: moment(p.At),
	}
	if s.Lag != nil {
		told.Lag = &taskLag{Items: s.Lag.Items, More: s.Lag.More, Since: moment(s.Lag.Since)}
	}
	if p.LastError.Message != "" {
		told.LastError = &p.LastError
	}
	if t.IsOngoing() {
		told.Position = nil // unless its kind can show it
	}
	if def, _ := d.OngoingByName(t.Name); def.Task() == t.TaskName {
		ongoing := h.server.DescribeOngoing(d, def, s)
		told.ongoingFigures, told.Position, told.Seekable = figuresOfOngoing(ongoing), optional(ongoing.Position), ongoing.Status.Seekable
	}
	return told
}

// getClusterTasks lists the tasks of all databases.
func (h *handler) getClusterTasks(r *request) error {
	now := h.server.Cluster().State()
	return h.listTasks(r, now, slices.Collect(now.Databases())...)
}

// getTasks lists the tasks of one database.
func (h *handler) getTasks(r *request) error {
	now := h.server.Cluster().State()
	d, err := now.Find(r.dbName)
	if err != nil {
		return err
	}
	return h.listTasks(r, now, d)
}

func (h *handler) listTasks(r *request, now *state.State, databases ...*state.Database) error {
	tasks := []taskFigures{}
	for _, d := range databases {
		for _, s := range h.server.Tasks(now, d) {
			tasks = append(tasks, h.figuresOfTask(d, s))
		}
	}
	hasLeader, _ := h.server.Cluster().HasLeader()
	return r.json(struct {
		NodeTag   string
		HasLeader bool
		Tasks     []taskFigures
	}{h.server.NodeTag(), hasLeader, tasks})
}

func (h *handler) pauseTask(r *request) error {
	return h.changeTask(r, server.TaskChange{Paused: new(true)})
}

func (h *handler) resumeTask(r *request) error {
	return h.changeTask(r, server.TaskChange{Paused: new(false)})
}

func (h *handler) restartTask(r *request) error {
	return h.changeTask(r, server.TaskChange{RestartFrom: cmp.Or(r.params.get("from"), job.Beginning)})
}

func (h *handler) assignTask(r *request) error {
	pin, err := r.boolParam("pin")
	if err != nil {
		return err
	}
	node := strings.ToUpper(r.params.get("node"))
	if pin && node == "" {
		return &invalidError{what: "parameter node", want: "the tag of the node to pin the task to"}
	}
	return h.changeTask(r, server.TaskChange{Assign: &state.Assignment{Mentor: node, Pinned: pin}})
}

// changeTask answers with the task as it stands after the change.
func (h *handler) changeTask(r *request, change server.TaskChange) error {
	name := r.params.get("name")
	if name == "" {
		return &invalidError{what: "parameter name", want: "the name of a task, such as Expiration"}
	}
	result, err := h.server.ChangeTask(r.http.Context(), r.raftRequestID(), r.dbName, name, change)
	if err != nil {
		return err
	}
	task, err := h.server.Task(r.dbName, name)
	if err != nil {
		return err
	}
	d, err := h.server.Cluster().State().Find(r.dbName)
	if err != nil {
		return err
	}
	return r.json(struct {
		RaftCommandIndex uint64
		Task             taskFigures
	}{result.Index, h.figuresOfTask(d, task)})
}
