package taskapi

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/taskdef"
)

// This file builds the responses that describe ETL tasks, queue sinks and external replication,
// independent of their kind.

// ongoingMetrics holds the properties that an ongoing task has in addition to taskMetrics.
type ongoingMetrics struct {
	TaskID           uint64 `json:"TaskId"`
	ConnectionString *string
	Target           *taskTarget
	Details          taskDetails
}

type taskTarget struct {
	Driver   *string
	Location string
}

type taskDetails struct {
	Status                      string
	Reason                      *string
	NextTry                     *time.Time
	Guarantee, Note             *string
	DeadLetters, HeldTombstones *int64
}

func newOngoingMetrics(t ongoing.Status) *ongoingMetrics {
	d := t.Details
	told := &ongoingMetrics{TaskID: t.ID, ConnectionString: web.NilIfEmpty(t.ConnectionString.Name), Details: taskDetails{
		Status: d.Status, Reason: web.NilIfEmpty(d.Reason), NextTry: web.NilIfZero(d.NextTry), Guarantee: web.NilIfEmpty(string(d.Guarantee)), Note: web.NilIfEmpty(d.Note),
		DeadLetters: d.DeadLetters, HeldTombstones: d.HeldTombstones,
	}}
	if t.Driver != "" || t.Location != "" {
		told.Target = &taskTarget{Driver: web.NilIfEmpty(t.Driver), Location: t.Location}
	}
	return told
}

// ongoingInfo returns an ongoing task in the format of the official clients.
func (h *handler) ongoingInfo(r *web.Request, d *state.Database, def state.OngoingTask) map[string]any {
	now := h.server.Cluster().State()
	t := h.ongoing.Status(now, d, def)
	owner, _ := now.Node(t.Status.Owner.Tag)
	configuration := ongoing.TaskJSON(d, def)
	// Official clients derive EtlType from the task type, and the Node.js client throws if it is
	// present.
	if r.Header["Raven-Client-Version"] != nil {
		m := taskdef.MembersOf(configuration)
		delete(m, "EtlType")
		configuration = state.MustMarshal(m)
	}
	told := map[string]any{
		"TaskId": t.ID, "TaskType": t.Kind, "TaskName": t.Name, "TaskState": "Enabled", "TaskConnectionStatus": "Active",
		"ResponsibleNode": responsibleNode{NodeTag: web.NilIfEmpty(owner.Tag), NodeURL: web.NilIfEmpty(owner.URL), ResponsibleNode: web.NilIfEmpty(owner.Tag)},
		"MentorNode":      web.NilIfEmpty(t.Status.Task.Mentor), "PinToMentorNode": t.Status.Task.Pinned, "Error": web.NilIfEmpty(t.Details.Reason), "Configuration": configuration,
	}
	switch {
	case t.Status.Task.Paused:
		told["TaskState"], told["TaskConnectionStatus"] = "Disabled", "NotActive"
	case owner.Tag == "":
		told["TaskConnectionStatus"] = "None"
	case owner.Tag != h.server.NodeTag():
		told["TaskConnectionStatus"] = "NotOnThisNode"
	case t.Details.Status == ongoing.Retrying:
		told["TaskConnectionStatus"] = "Reconnect"
	}
	if !t.Status.Task.Paused {
		told["TaskState"] = stateOfScripts(configuration)
	}
	addDestination(told, d, def)
	h.ongoing.AddProperties(d, t, told)
	return told
}

// taskStateFromScripts returns the TaskState of an enabled task, which depends on whether none,
// some or all of its scripts are disabled.
func stateOfScripts(configuration []byte) string {
	type script struct{ Disabled bool }
	var def struct{ Transforms, Scripts []script }
	_ = json.Unmarshal(configuration, &def) // other kinds of tasks have no scripts
	switch all := slices.Concat(def.Transforms, def.Scripts); {
	case !slices.Contains(all, script{Disabled: true}):
		return "Enabled"
	case slices.Contains(all, script{}):
		return "PartiallyEnabled"
	}
	return "Disabled"
}

// addDestination adds the properties in which clients expect the destination of a task's connection
// string.
func addDestination(told map[string]any, d *state.Database, def state.OngoingTask) {
	if def.ConnectionString.Type == "" {
		return
	}
	stored, defined := d.ConnectionString(def.ConnectionString)
	to := ongoing.RedactedConnection(d, stored)
	told["ConnectionStringName"], told["ConnectionStringDefined"] = def.ConnectionString.Name, defined
	switch connection.Type(def.ConnectionString.Type) {
	case connection.Raven:
		told["DestinationUrl"], told["DestinationDatabase"], told["TopologyDiscoveryUrls"] = nil, web.NilIfEmpty(to.Database), append([]string{}, to.URLs...)
	case connection.SQL:
		host, database := to.Location(), ""
		if i := strings.LastIndexByte(host, '/'); i > 0 {
			host, database = host[:i], host[i+1:]
		}
		told["DestinationServer"], told["DestinationDatabase"] = web.NilIfEmpty(host), web.NilIfEmpty(database)
	case connection.Olap:
		told["Destination"] = web.NilIfEmpty(to.Location())
	case connection.ElasticSearch:
		told["NodesUrls"] = append([]string{}, to.Nodes...)
	case connection.Queue:
		told["BrokerType"], told["Url"] = web.NilIfEmpty(string(to.BrokerType)), web.NilIfEmpty(to.Location())
	}
}

// getTaskHistory lists the most recent definitions of an ongoing task.
func (h *handler) getTaskHistory(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the name of an ETL, queue sink or replication task"}
	}
	_, t, err := h.ongoing.Find(r.HTTP.Context(), r.DBName, taskconfig.Ref{Name: name})
	if err != nil {
		return err
	}
	type past struct {
		Etag       uint64
		At         time.Time
		Definition json.RawMessage
	}
	results := []past{}
	for _, p := range t.Definitions() {
		results = append(results, past{p.Etag, p.At.UTC(), taskdef.PastJSON(p)})
	}
	return r.JSON(struct{ Results []past }{results})
}
