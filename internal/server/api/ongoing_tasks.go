package api

import (
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
)

// The routes for what official clients call ongoing tasks. Of their types, this version has subscriptions.

// otherTaskTypes are the types that clients know besides.
var otherTaskTypes = strings.Fields(`Replication RavenEtl SqlEtl OlapEtl ElasticSearchEtl QueueEtl SnowflakeEtl Backup PullReplicationAsHub PullReplicationAsSink QueueSink
	EmbeddingsGeneration GenAi`)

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
		return ref, &missingFeatureError{feature: "ongoing tasks other than subscriptions", method: r.method, path: r.path + " with type=" + kind}
	case !strings.EqualFold(kind, state.SubscriptionKind):
		return ref, &invalidError{what: "parameter type", value: kind, want: state.SubscriptionKind}
	}
	text := r.params.get(idParam)
	ref.Name = r.params.get("taskName")
	if ref.ID, err = strconv.ParseUint(text, 10, 63); err != nil {
		ref.ID = 0
	}
	if ref.ID == 0 && ref.Name == "" {
		return ref, &invalidError{what: "parameter " + idParam, value: text, want: "the ID of a subscription, or its name in taskName"}
	}
	return ref, nil
}

func (h *handler) getOngoingTask(r *request) error {
	ref, err := r.taskRef("key")
	if err != nil {
		return err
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
	tasks, err := h.ongoingTasks(r, server.SubscriptionRef{})
	if err != nil {
		return err
	}
	return r.json(struct {
		OngoingTasks, OngoingTasksList []ongoingTask // clients of different versions read one or the other
		SubscriptionsCount             int
		PullReplications               []string
	}{tasks, tasks, len(tasks), []string{}})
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
	if r.params.get("disable") == "" {
		return &invalidError{what: "parameter disable", want: "true or false"}
	}
	disable, err := r.boolParam("disable")
	if err != nil {
		return err
	}
	if ref.ID != 0 {
		ref.Name = "" // it would be a new name
	}
	keep := func(old state.Subscription) (state.Subscription, error) { return old, nil }
	done, err := h.server.UpdateSubscription(r.http.Context(), r.raftRequestID(), r.dbName, server.SubscriptionChange{SubscriptionRef: ref, Define: keep, Disabled: &disable}, false)
	if err != nil {
		return err
	}
	return h.tellChangedTask(r, done)
}

func (h *handler) deleteOngoingTask(r *request) error {
	ref, err := r.taskRef("id")
	if err != nil {
		return err
	}
	done, err := h.server.DeleteSubscription(r.http.Context(), r.raftRequestID(), r.dbName, ref, func(state.Subscription) error { return nil })
	if err != nil {
		return err
	}
	return h.tellChangedTask(r, done)
}

func (h *handler) tellChangedTask(r *request, done server.ChangedSubscription) error {
	now, owner := h.server.Cluster().State(), ""
	if d, ok := now.Database(r.dbName); ok {
		if def, ok := d.SubscriptionByID(done.ID); ok {
			owner = now.TaskOwner(d, d.Task(def.Task())).Tag
		}
	}
	return r.json(struct {
		TaskID           uint64 `json:"TaskId"`
		RaftCommandIndex uint64
		ResponsibleNode  *string
	}{done.ID, done.Index, optional(owner)})
}
