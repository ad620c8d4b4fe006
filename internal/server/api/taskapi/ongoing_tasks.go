package taskapi

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
)

// This file contains the routes for "ongoing tasks" as the official clients use the term. That
// includes subscriptions and backups, in addition to the tasks that the cluster state calls ongoing
// (state.OngoingTask). A handler for one task therefore has three cases, selected by the parameter
// "type": a backup (isBackupRequest), a state.OngoingTask (isOngoingRequest), and otherwise a
// subscription.

// unsupportedTaskTypes are the task types known to clients but not implemented in this version.
var unsupportedTaskTypes = []string{"SnowflakeEtl", "GenAi"}

const validTaskTypes = "Subscription, Backup, RavenEtl, SqlEtl, OlapEtl, ElasticSearchEtl, QueueEtl, QueueSink, EmbeddingsGeneration, " +
	"Replication, PullReplicationAsHub or PullReplicationAsSink"

// subscriptionTask is the JSON form of a subscription in the ongoing task routes.
type subscriptionTask struct {
	TaskID                                              uint64 `json:"TaskId"`
	TaskType, TaskName, TaskState, TaskConnectionStatus string
	ResponsibleNode                                     responsibleNode
	Error                                               *string
	subscriptionState
}

// responsibleNode identifies the owner of a task in the format of the official clients. NodeTag and
// ResponsibleNode both hold the owner's tag. All fields are nil if the task has no owner.
type responsibleNode struct {
	NodeTag         *string
	NodeURL         *string `json:"NodeUrl"`
	ResponsibleNode *string
}

// readTaskRef reads the ID or name of the task that a request refers to. An invalid ID is ignored,
// because clients that refer to a task by name also send the ID parameter, empty or with the value
// "undefined".
func readTaskRef(r *web.Request, idParam string) (ref taskconfig.Ref, err error) {
	switch kind := r.Params.Get("type"); {
	case web.ContainsFold(unsupportedTaskTypes, kind):
		return ref, &web.MissingFeatureError{Feature: "tasks of the type " + kind, Method: r.Method, Path: r.Path + " with type=" + kind}
	case !strings.EqualFold(kind, state.SubscriptionKind) && !isBackupRequest(r) && !isOngoingRequest(r):
		return ref, &web.InvalidError{What: "parameter type", Value: kind, Want: validTaskTypes}
	}
	text := r.Params.Get(idParam)
	ref.Name = r.Params.Get("taskName")
	if ref.ID, err = strconv.ParseUint(text, 10, 63); err != nil {
		ref.ID = 0
	}
	if ref.ID == 0 && ref.Name == "" {
		return ref, &web.InvalidError{What: "parameter " + idParam, Value: text, Want: "the ID of a task, or its name in taskName"}
	}
	return ref, nil
}

func isBackupRequest(r *web.Request) bool {
	return strings.EqualFold(r.Params.Get("type"), state.BackupKind)
}

// isOngoingRequest reports whether the parameter "type" names a kind of state.OngoingTask: ETL, a
// queue sink or replication, but not a subscription or a backup.
func isOngoingRequest(r *web.Request) bool {
	_, ok := state.FindOngoingKind(r.Params.Get("type"))
	return ok
}

// ongoingRef returns ref, restricted to the kind of state.OngoingTask in the parameter "type".
func ongoingRef(r *web.Request, ref taskconfig.Ref) taskconfig.Ref {
	kind, _ := state.FindOngoingKind(r.Params.Get("type"))
	return taskconfig.Ref{Kind: kind.Name, ID: ref.ID, Name: ref.Name}
}

func (h *handler) getOngoingBackup(r *web.Request, ref taskconfig.Ref) error {
	status, err := h.backups.Status(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	task, err := status.Find(ref)
	if err != nil {
		return fault.Errorf(fault.NotFound, "%v", err)
	}
	return r.JSON(h.backupAsOngoingTask(status.Record, task))
}

// getOngoingTask returns the task with the ID in the parameter "key" or the name in "taskName". A
// missing subscription is reported with status 404 here, like any other missing task, although its
// error results in status 400 on other routes.
func (h *handler) getOngoingTask(r *web.Request) error {
	ref, err := readTaskRef(r, "key")
	if err != nil {
		return err
	}
	if isBackupRequest(r) {
		return h.getOngoingBackup(r, ref)
	}
	if isOngoingRequest(r) {
		d, def, err := h.ongoing.Find(r.HTTP.Context(), r.DBName, ongoingRef(r, ref))
		if err != nil {
			return err
		}
		return r.JSON(h.ongoingInfo(r, d, def))
	}
	tasks, err := h.subscriptionTasks(r, ref)
	if web.IsError[*state.SubscriptionMissingError](err) {
		return fault.Errorf(fault.NotFound, "%v", err)
	}
	if err != nil {
		return err
	}
	return r.JSON(tasks[0])
}

// getOngoingTasks lists all subscriptions, backup tasks and state.OngoingTask values of a database.
// The definitions of its replication hubs are also listed separately, in PullReplications.
func (h *handler) getOngoingTasks(r *web.Request) error {
	subscriptions, err := h.subscriptionTasks(r, taskconfig.Ref{})
	if err != nil {
		return err
	}
	backupStatus, err := h.backups.Status(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	tasks := []any{}
	for _, t := range subscriptions {
		tasks = append(tasks, t)
	}
	for _, t := range backupStatus.Tasks {
		tasks = append(tasks, h.backupAsOngoingTask(backupStatus.Record, t))
	}
	replicationHubs := []json.RawMessage{}
	for _, def := range backupStatus.Record.Ongoing {
		if tasks = append(tasks, h.ongoingInfo(r, backupStatus.Record, def)); def.Kind == state.HubKind {
			replicationHubs = append(replicationHubs, ongoing.TaskJSON(backupStatus.Record, def))
		}
	}
	return r.JSON(struct {
		OngoingTasks, OngoingTasksList []any // clients of different versions read one or the other
		SubscriptionsCount             int
		PullReplications               []json.RawMessage
	}{tasks, tasks, len(subscriptions), replicationHubs})
}

// subscriptionTasks returns the subscription that ref selects, or all subscriptions if ref is zero,
// in the format of the ongoing task routes.
func (h *handler) subscriptionTasks(r *web.Request, ref taskconfig.Ref) ([]subscriptionTask, error) {
	list, err := h.subscriptions.Find(r.HTTP.Context(), r.DBName, ref)
	if err != nil {
		return nil, err
	}
	workerHub, err := h.subscriptions.Hub(r.HTTP.Context(), r.DBName)
	if err != nil {
		return nil, err
	}
	clusterState, tasks := h.server.Cluster().State(), make([]subscriptionTask, len(list))
	for i, s := range list {
		owner, _ := clusterState.Node(s.Status.Owner.Tag)
		task := subscriptionTask{
			TaskID: s.PublicID(), TaskType: state.SubscriptionKind, TaskName: s.Name, TaskState: "Enabled",
			TaskConnectionStatus: "NotActive", subscriptionState: newSubscriptionState(r, s),
			ResponsibleNode: responsibleNode{
				NodeTag: web.NilIfEmpty(owner.Tag), NodeURL: web.NilIfEmpty(owner.URL), ResponsibleNode: web.NilIfEmpty(owner.Tag),
			},
		}
		switch {
		case task.Disabled:
			task.TaskState = "Disabled"
		case owner.Tag == "":
			task.TaskConnectionStatus = "None"
		case owner.Tag != h.server.NodeTag():
			task.TaskConnectionStatus = "NotOnThisNode"
		case len(workerHub.Status(s.Name).Workers) > 0:
			task.TaskConnectionStatus = "Active"
		}
		if s.Status.Progress.Failing {
			task.Error = &s.Status.Progress.LastError.Message
		}
		tasks[i] = task
	}
	return tasks, nil
}

// toggleOngoingTask enables or disables a task.
func (h *handler) toggleOngoingTask(r *web.Request) error {
	ref, err := readTaskRef(r, "key")
	if err != nil {
		return err
	}
	disable, err := disableParam(r)
	if err != nil {
		return err
	}
	if isBackupRequest(r) {
		changed, err := h.backups.SetDisabled(r.HTTP.Context(), r.DBName, ref, disable, backupChangeOptions(r))
		if err != nil {
			return err
		}
		return h.writeChangedTask(r, changed.ID, changed.Index)
	}
	if isOngoingRequest(r) {
		changed, err := h.ongoing.SetDisabled(r.HTTP.Context(), r.RaftRequestID(), r.DBName, ongoingRef(r, ref), disable)
		if err != nil {
			return err
		}
		return h.writeChangedTask(r, changed.ID, changed.Index)
	}
	if ref.ID != 0 {
		// The ID alone selects the subscription. A name in addition to it would rename the
		// subscription.
		ref.Name = ""
	}
	unchanged := func(old state.Subscription) (state.Subscription, error) { return old, nil }
	changed, err := h.subscriptions.Update(r.HTTP.Context(), r.RaftRequestID(), r.DBName,
		subscriptions.Change{Ref: ref, Define: unchanged, Disabled: &disable}, false)
	if err != nil {
		return err
	}
	return h.writeChangedTask(r, changed.ID, changed.Index)
}

func disableParam(r *web.Request) (bool, error) {
	if r.Params.Get("disable") == "" {
		return false, &web.InvalidError{What: "parameter disable", Want: "true or false"}
	}
	return r.BoolParam("disable")
}

func (h *handler) deleteOngoingTask(r *web.Request) error {
	ref, err := readTaskRef(r, "id")
	if err != nil {
		return err
	}
	if isBackupRequest(r) {
		changed, err := h.backups.Delete(r.HTTP.Context(), r.DBName, ref, backupChangeOptions(r))
		if err != nil {
			return err
		}
		return h.writeChangedTask(r, changed.ID, changed.Index)
	}
	if isOngoingRequest(r) {
		changed, err := h.ongoing.Delete(r.HTTP.Context(), r.RaftRequestID(), r.DBName, ongoingRef(r, ref))
		if err != nil {
			return err
		}
		return h.writeChangedTask(r, changed.ID, changed.Index)
	}
	changed, err := h.subscriptions.Delete(r.HTTP.Context(), r.RaftRequestID(), r.DBName, ref, func(state.Subscription) error { return nil })
	if err != nil {
		return err
	}
	return h.writeChangedTask(r, changed.ID, changed.Index)
}

// writeChangedTask writes the response to a change of a task: its ID, the Raft index of the change,
// and the node that owns the task, if any.
func (h *handler) writeChangedTask(r *web.Request, id, raftIndex uint64, warnings ...string) error {
	clusterState, owner := h.server.Cluster().State(), ""
	var identifier string
	if d, ok := clusterState.Database(r.DBName); ok {
		// A subscription's alias may equal the ID of a task of another type.
		isSubscription := strings.EqualFold(r.Params.Get("type"), state.SubscriptionKind)
		if def, ok := d.SubscriptionByPublicID(id); ok && (def.Alias == 0 || isSubscription) {
			owner = clusterState.TaskOwner(d, d.Task(def.Task())).Tag
		} else if def, ok := d.BackupByID(id); ok {
			owner = clusterState.TaskOwner(d, d.Task(def.Task())).Tag
		} else if def, err := (taskconfig.Ref{ID: id}).FindOngoing(d); err == nil {
			identifier = ongoing.EmbeddingsIdentifier(def)
			owner = clusterState.TaskOwner(d, d.Task(def.Task())).Tag
		}
	}
	return r.JSON(struct {
		TaskID           uint64 `json:"TaskId"`
		RaftCommandIndex uint64
		ResponsibleNode  *string
		Identifier       string   `json:",omitempty"`
		Warnings         []string `json:",omitempty"`
	}{id, raftIndex, web.NilIfEmpty(owner), identifier, warnings})
}
