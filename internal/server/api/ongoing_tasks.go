package api

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
)

// The routes for what official clients call ongoing tasks. Subscriptions and backups are among them, besides those that the cluster's state calls so.

// otherTaskTypes are the types that clients know besides.
var otherTaskTypes = []string{"SnowflakeEtl", "EmbeddingsGeneration", "GenAi"}

const taskTypesWanted = "Subscription, Backup, RavenEtl, SqlEtl, OlapEtl, ElasticSearchEtl, QueueEtl, QueueSink, Replication, PullReplicationAsHub or PullReplicationAsSink"

// ongoingTask is a subscription in the form of these routes.
type ongoingTask struct {
	TaskID                                              uint64 `json:"TaskId"`
	TaskType, TaskName, TaskState, TaskConnectionStatus string
	ResponsibleNode                                     responsibleNode
	Error                                               *string
	subscriptionState
}

type responsibleNode struct {
	NodeTag         *string
	NodeURL         *string `json:"NodeUrl"`
	ResponsibleNode *string
}

// taskRef reads which task a request is about. Clients that name it send a parameter for the ID too, with nothing or "undefined" in it.
func (r *request) taskRef(idParam string) (ref server.SubscriptionRef, err error) {
	switch kind := r.params.get("type"); {
	case containsFold(otherTaskTypes, kind):
		return ref, &missingFeatureError{feature: "tasks of the type " + kind, method: r.method, path: r.path + " with type=" + kind}
	case !strings.EqualFold(kind, state.SubscriptionKind) && !r.isAboutBackup() && !r.isAboutOngoing():
		return ref, &invalidError{what: "parameter type", value: kind, want: taskTypesWanted}
	}
	text := r.params.get(idParam)
	ref.Name = r.params.get("taskName")
	if ref.ID, err = strconv.ParseUint(text, 10, 63); err != nil {
		ref.ID = 0
	}
	if ref.ID == 0 && ref.Name == "" {
		return ref, &invalidError{what: "parameter " + idParam, value: text, want: "the ID of a task, or its name in taskName"}
	}
	return ref, nil
}

func (r *request) isAboutBackup() bool {
	return strings.EqualFold(r.params.get("type"), state.BackupKind)
}

func (r *request) isAboutOngoing() bool {
	_, ok := state.FindOngoingKind(r.params.get("type"))
	return ok
}

func (r *request) ongoingRef(ref server.SubscriptionRef) server.OngoingRef {
	kind, _ := state.FindOngoingKind(r.params.get("type"))
	return server.OngoingRef{Kind: kind.Name, ID: ref.ID, Name: ref.Name}
}

func backupRef(ref server.SubscriptionRef) server.BackupRef {
	return server.BackupRef(ref)
}

func (h *handler) getOngoingBackup(r *request, ref server.BackupRef) error {
	all, err := h.server.Backups(r.http.Context(), r.dbName)
	if err != nil {
		return err
	}
	task, err := all.Find(ref)
	if err != nil {
		return &noTaskError{why: err.Error()}
	}
	return r.json(h.ongoingBackup(all.Record, task))
}

func (h *handler) getOngoingTask(r *request) error {
	ref, err := r.taskRef("key")
	if err != nil {
		return err
	}
	if r.isAboutBackup() {
		return h.getOngoingBackup(r, backupRef(ref))
	}
	if r.isAboutOngoing() {
		d, def, err := h.server.FindOngoingTask(r.http.Context(), r.dbName, r.ongoingRef(ref))
		if err != nil {
			return err
		}
		return r.json(h.ongoingInfo(r, d, def))
	}
	tasks, err := h.ongoingTasks(r, ref)
	if is[*state.SubscriptionMissingError](err) {
		return &noTaskError{why: err.Error()}
	}
	if err != nil {
		return err
	}
	return r.json(tasks[0])
}

func (h *handler) getOngoingTasks(r *request) error {
	subscriptions, err := h.ongoingTasks(r, server.SubscriptionRef{})
	if err != nil {
		return err
	}
	backups, err := h.server.Backups(r.http.Context(), r.dbName)
	if err != nil {
		return err
	}
	tasks := []any{}
	for _, t := range subscriptions {
		tasks = append(tasks, t)
	}
	for _, t := range backups.Tasks {
		tasks = append(tasks, h.ongoingBackup(backups.Record, t))
	}
	hubs := []json.RawMessage{}
	for _, def := range backups.Record.Ongoing {
		if tasks = append(tasks, h.ongoingInfo(r, backups.Record, def)); def.Kind == state.HubKind {
			hubs = append(hubs, server.OngoingJSON(backups.Record, def))
		}
	}
	return r.json(struct {
		OngoingTasks, OngoingTasksList []any // clients of different versions read one or the other
		SubscriptionsCount             int
		PullReplications               []json.RawMessage
	}{tasks, tasks, len(subscriptions), hubs})
}

func (h *handler) ongoingTasks(r *request, ref server.SubscriptionRef) ([]ongoingTask, error) {
	list, err := h.server.FindSubscriptions(r.http.Context(), r.dbName, ref)
	if err != nil {
		return nil, err
	}
	hub, err := h.server.Subscriptions(r.http.Context(), r.dbName)
	if err != nil {
		return nil, err
	}
	now, tasks := h.server.Cluster().State(), make([]ongoingTask, len(list))
	for i, s := range list {
		owner, _ := now.Node(s.Status.Owner.Tag)
		t := ongoingTask{
			TaskID: s.ID, TaskType: state.SubscriptionKind, TaskName: s.Name, TaskState: "Enabled", TaskConnectionStatus: "NotActive", subscriptionState: r.stateOf(s),
			ResponsibleNode: responsibleNode{NodeTag: optional(owner.Tag), NodeURL: optional(owner.URL), ResponsibleNode: optional(owner.Tag)},
		}
		switch {
		case t.Disabled:
			t.TaskState = "Disabled"
		case owner.Tag == "":
			t.TaskConnectionStatus = "None"
		case owner.Tag != h.server.NodeTag():
			t.TaskConnectionStatus = "NotOnThisNode"
		case len(hub.Status(s.Name).Workers) > 0:
			t.TaskConnectionStatus = "Active"
		}
		if s.Status.Progress.Failing {
			t.Error = &s.Status.Progress.LastError.Message
		}
		tasks[i] = t
	}
	return tasks, nil
}

// switchOngoingTask enables or disables a task.
func (h *handler) switchOngoingTask(r *request) error {
	ref, err := r.taskRef("key")
	if err != nil {
		return err
	}
	disable, err := r.disableParam()
	if err != nil {
		return err
	}
	if r.isAboutBackup() {
		done, err := h.server.SwitchBackup(r.http.Context(), r.dbName, backupRef(ref), disable, r.backupChange())
		if err != nil {
			return err
		}
		return h.tellChangedTask(r, done.ID, done.Index)
	}
	if r.isAboutOngoing() {
		done, err := h.server.SwitchOngoingTask(r.http.Context(), r.raftRequestID(), r.dbName, r.ongoingRef(ref), disable)
		if err != nil {
			return err
		}
		return h.tellChangedTask(r, done.ID, done.Index)
	}
	if ref.ID != 0 {
		ref.Name = "" // it would be a new name
	}
	keep := func(old state.Subscription) (state.Subscription, error) { return old, nil }
	done, err := h.server.UpdateSubscription(r.http.Context(), r.raftRequestID(), r.dbName, server.SubscriptionChange{SubscriptionRef: ref, Define: keep, Disabled: &disable}, false)
	if err != nil {
		return err
	}
	return h.tellChangedTask(r, done.ID, done.Index)
}

func (r *request) disableParam() (bool, error) {
	if r.params.get("disable") == "" {
		return false, &invalidError{what: "parameter disable", want: "true or false"}
	}
	return r.boolParam("disable")
}

func (h *handler) deleteOngoingTask(r *request) error {
	ref, err := r.taskRef("id")
	if err != nil {
		return err
	}
	if r.isAboutBackup() {
		done, err := h.server.DeleteBackup(r.http.Context(), r.dbName, backupRef(ref), r.backupChange())
		if err != nil {
			return err
		}
		return h.tellChangedTask(r, done.ID, done.Index)
	}
	if r.isAboutOngoing() {
		done, err := h.server.DeleteOngoingTask(r.http.Context(), r.raftRequestID(), r.dbName, r.ongoingRef(ref))
		if err != nil {
			return err
		}
		return h.tellChangedTask(r, done.ID, done.Index)
	}
	done, err := h.server.DeleteSubscription(r.http.Context(), r.raftRequestID(), r.dbName, ref, func(state.Subscription) error { return nil })
	if err != nil {
		return err
	}
	return h.tellChangedTask(r, done.ID, done.Index)
}

func (h *handler) tellChangedTask(r *request, id, index uint64) error {
	now, owner := h.server.Cluster().State(), ""
	if d, ok := now.Database(r.dbName); ok {
		if def, ok := d.SubscriptionByID(id); ok {
			owner = now.TaskOwner(d, d.Task(def.Task())).Tag
		} else if def, ok := d.BackupByID(id); ok {
			owner = now.TaskOwner(d, d.Task(def.Task())).Tag
		} else if def, err := (server.OngoingRef{ID: id}).Find(d); err == nil {
			owner = now.TaskOwner(d, d.Task(def.Task())).Tag
		}
	}
	return r.json(struct {
		TaskID           uint64 `json:"TaskId"`
		RaftCommandIndex uint64
		ResponsibleNode  *string
	}{id, index, optional(owner)})
}
