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

// ongoingStatusResponse holds the properties that an ongoing task has in addition to
// taskStatusResponse.
type ongoingStatusResponse struct {
	TaskID           uint64 `json:"TaskId"`
	ConnectionString *string
	Target           *taskTarget
	Details          taskDetails
}

// taskTarget describes the other system that a task or a connection string connects to: the driver
// that is used, if any, and the address without credentials.
type taskTarget struct {
	Driver   *string
	Location string
}

// taskDetails is the JSON form of ongoing.Details. A property is null if it does not apply to the
// task's kind.
type taskDetails struct {
	Status                      string
	Reason                      *string
	NextTry                     *time.Time
	Guarantee, Note             *string
	DeadLetters, HeldTombstones *int64
}

func newOngoingStatusResponse(t ongoing.Status) *ongoingStatusResponse {
	d := t.Details
	m := &ongoingStatusResponse{TaskID: t.ID, ConnectionString: web.NilIfEmpty(t.ConnectionString.Name), Details: taskDetails{
		Status: d.Status, Reason: web.NilIfEmpty(d.Reason), NextTry: web.NilIfZero(d.NextTry),
		Guarantee: web.NilIfEmpty(string(d.Guarantee)), Note: web.NilIfEmpty(d.Note),
		DeadLetters: d.DeadLetters, HeldTombstones: d.HeldTombstones,
	}}
	if t.Driver != "" || t.Location != "" {
		m.Target = &taskTarget{Driver: web.NilIfEmpty(t.Driver), Location: t.Location}
	}
	return m
}

// ongoingInfo returns a state.OngoingTask in the format of the official clients. In that format,
// TaskState shows whether the task is enabled (see taskStateFromScripts). TaskConnectionStatus is
// "NotActive" for a disabled task, "None" if the task has no owner, and "NotOnThisNode" if another
// node owns it. If this node owns it, the status is "Reconnect" while the task is retrying, and
// "Active" otherwise.
func (h *handler) ongoingInfo(r *web.Request, record *state.Database, def state.OngoingTask) map[string]any {
	clusterState := h.server.Cluster().State()
	status := h.ongoing.Status(clusterState, record, def)
	owner, _ := clusterState.Node(status.Status.Owner.Tag)
	configuration := ongoing.TaskJSON(record, def)
	// Official clients derive EtlType from the task type, and the Node.js client throws if it is
	// present.
	if r.Client().IsLibrary() {
		properties := taskdef.DecodeProperties(configuration)
		delete(properties, "EtlType")
		if transforms := properties["Transforms"]; transforms != nil && r.FromOfficialClient() {
			properties["Transforms"] = completeTransforms(transforms)
		}
		configuration = state.MustMarshal(properties)
	}
	info := map[string]any{
		"TaskId": status.ID, "TaskType": status.Kind, "TaskName": status.Name, "TaskState": "Enabled", "TaskConnectionStatus": "Active",
		"ResponsibleNode": responsibleNode{
			NodeTag: web.NilIfEmpty(owner.Tag), NodeURL: web.NilIfEmpty(owner.URL), ResponsibleNode: web.NilIfEmpty(owner.Tag),
		},
		"MentorNode": web.NilIfEmpty(status.Status.Task.Mentor), "PinToMentorNode": status.Status.Task.Pinned,
		"Error": web.NilIfEmpty(status.Details.Reason), "Configuration": configuration,
	}
	switch {
	case status.Status.Task.Paused:
		info["TaskState"], info["TaskConnectionStatus"] = "Disabled", "NotActive"
	case owner.Tag == "":
		info["TaskConnectionStatus"] = "None"
	case owner.Tag != h.server.NodeTag():
		info["TaskConnectionStatus"] = "NotOnThisNode"
	case status.Details.Status == ongoing.Retrying:
		info["TaskConnectionStatus"] = "Reconnect"
	}
	if !status.Status.Task.Paused {
		info["TaskState"] = taskStateFromScripts(configuration)
	}
	addDestination(info, record, def)
	h.ongoing.AddProperties(record, status, info)
	return info
}

// completeTransforms adds the default of each property that the transforms of an ETL task omit,
// because the official clients read them all.
func completeTransforms(text json.RawMessage) json.RawMessage {
	var transforms []map[string]json.RawMessage
	if json.Unmarshal(text, &transforms) != nil {
		return text
	}
	defaults := map[string]string{
		"Name": "null", "Script": "null", "Collections": "[]", "ApplyToAllDocuments": "false", "Disabled": "false",
	}
	for _, transform := range transforms {
		stored := state.MustMarshal(transform)
		for name, fallback := range defaults {
			if value := jsonProperty(stored, name); transform != nil && (value == nil || string(value) == "null") {
				transform[name] = json.RawMessage(fallback)
			}
		}
	}
	return state.MustMarshal(transforms)
}

// taskStateFromScripts returns the TaskState of an enabled task: "Enabled" if none of its scripts
// is disabled, "PartiallyEnabled" if some are, and "Disabled" if all are. An ETL task lists its
// scripts in Transforms, and a queue sink in Scripts.
func taskStateFromScripts(configuration []byte) string {
	type script struct{ Disabled bool }
	var def struct{ Transforms, Scripts []script }
	_ = json.Unmarshal(configuration, &def) // a replication task has neither property, and so counts as enabled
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
func addDestination(info map[string]any, d *state.Database, def state.OngoingTask) {
	if def.ConnectionString.Type == "" {
		return
	}
	stored, defined := d.ConnectionString(def.ConnectionString)
	conn := ongoing.RedactedConnection(d, stored)
	info["ConnectionStringName"], info["ConnectionStringDefined"] = def.ConnectionString.Name, defined
	switch connection.Type(def.ConnectionString.Type) {
	case connection.Raven:
		info["DestinationUrl"] = nil
		info["DestinationDatabase"] = web.NilIfEmpty(conn.Database)
		info["TopologyDiscoveryUrls"] = append([]string{}, conn.URLs...)
	case connection.SQL:
		host, database := conn.Location(), ""
		if i := strings.LastIndexByte(host, '/'); i > 0 {
			host, database = host[:i], host[i+1:]
		}
		info["DestinationServer"], info["DestinationDatabase"] = web.NilIfEmpty(host), web.NilIfEmpty(database)
	case connection.Olap, connection.AI:
		info["Destination"] = web.NilIfEmpty(conn.Location())
	case connection.ElasticSearch:
		info["NodesUrls"] = append([]string{}, conn.Nodes...)
	case connection.Queue:
		info["BrokerType"], info["Url"] = web.NilIfEmpty(string(conn.BrokerType)), web.NilIfEmpty(conn.Location())
	}
}

// getTaskHistory lists the current definition of an ongoing task and its most recent earlier
// versions, newest first.
func (h *handler) getTaskHistory(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the name of an ETL, queue sink or replication task"}
	}
	_, t, err := h.ongoing.Find(r.HTTP.Context(), r.DBName, taskconfig.Ref{Name: name})
	if err != nil {
		return err
	}
	type version struct {
		Etag       uint64
		At         time.Time
		Definition json.RawMessage
	}
	results := []version{}
	for _, p := range t.Definitions() {
		results = append(results, version{p.Etag, p.At.UTC(), taskdef.PastJSON(p)})
	}
	return r.JSON(struct{ Results []version }{results})
}
