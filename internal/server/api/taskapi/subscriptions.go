package taskapi

import (
	"cmp"
	"context"
	"net/http"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// putSubscription creates a subscription. If the parameter "id" is set and a subscription has that
// ID, it updates that subscription instead. It responds with 201 if anything changed, and otherwise
// with 200.
func (h *handler) putSubscription(r *web.Request) error {
	change, _, err := readSubscriptionChange(r)
	if err != nil {
		return err
	}
	ref, err := readSubscriptionFilter(r, "name")
	if err != nil {
		return err
	}
	var changed subscriptions.Result
	if change.ID = ref.ID; change.ID != 0 {
		if r.FromOfficialClient() {
			change.NewID = change.ID
		}
		changed, err = h.subscriptions.Update(r.HTTP.Context(), r.RaftRequestID(), r.DBName, change, true)
	} else {
		changed, err = h.subscriptions.Create(r.HTTP.Context(), r.RaftRequestID(), r.DBName, change)
	}
	if err != nil {
		return err
	}
	if changed.Modified {
		r.Status = http.StatusCreated
	}
	return writeChangedSubscription(r, changed)
}

// updateSubscription changes the subscription that the body identifies by Id or Name. It creates a
// missing subscription only if the body sets CreateNew, and responds with 304 if nothing changes.
func (h *handler) updateSubscription(r *web.Request) error {
	change, body, err := readSubscriptionChange(r)
	if err != nil {
		return err
	}
	createNew, err := web.BoolField(body, "CreateNew")
	if err != nil {
		return err
	}
	if change.Ref == (taskconfig.Ref{}) {
		return &web.InvalidError{What: "property Name", Want: "the name of a subscription, or its ID in the property Id"}
	}
	if r.FromOfficialClient() {
		change.NewID = change.ID
	}
	changed, err := h.subscriptions.Update(r.HTTP.Context(), r.RaftRequestID(), r.DBName, change, createNew)
	if err != nil {
		return err
	}
	if !changed.Modified {
		r.Status = http.StatusNotModified
		return nil
	}
	return writeChangedSubscription(r, changed)
}

func readSubscriptionChange(r *web.Request) (subscriptions.Change, jsondoc.Value, error) {
	body, err := r.ReadObject()
	if err != nil {
		return subscriptions.Change{}, body, err
	}
	change, err := parseSubscriptionChange(r, body)
	return change, body, err
}

func writeChangedSubscription(r *web.Request, changed subscriptions.Result) error {
	return r.JSON(struct {
		Name             string
		SubscriptionID   uint64 `json:"SubscriptionId"`
		RaftCommandIndex uint64
	}{changed.Name, changed.ID, changed.Index})
}

// deleteSubscription deletes a subscription. It succeeds even if the subscription does not exist,
// so that the request can be retried.
func (h *handler) deleteSubscription(r *web.Request) error {
	ref, err := readSubscriptionRef(r, "taskName")
	if err != nil {
		return err
	}
	_, err = h.subscriptions.Delete(r.HTTP.Context(), r.RaftRequestID(), r.DBName, ref,
		func(def state.Subscription) error { return checkWebhookPermission(r, def) })
	if err != nil && !web.IsError[*state.SubscriptionMissingError](err) {
		return err
	}
	r.Status = http.StatusNoContent
	return nil
}

// readSubscriptionFilter reads the parameter "id" and the name in the parameter nameParam. Both are
// optional.
func readSubscriptionFilter(r *web.Request, nameParam string) (taskconfig.Ref, error) {
	text := r.Params.Get("id")
	id, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 63)
	if err != nil {
		return taskconfig.Ref{}, &web.InvalidError{What: "parameter id", Value: text, Want: "the SubscriptionId of a subscription"}
	}
	return taskconfig.Ref{ID: id, Name: r.Params.Get(nameParam)}, nil
}

// readSubscriptionRef is like readSubscriptionFilter, but requires an ID or a name.
func readSubscriptionRef(r *web.Request, nameParam string) (taskconfig.Ref, error) {
	ref, err := readSubscriptionFilter(r, nameParam)
	if err == nil && ref == (taskconfig.Ref{}) {
		err = &web.InvalidError{What: "parameter " + nameParam, Want: "the name of a subscription"}
	}
	return ref, err
}

func (h *handler) getSubscriptionState(r *web.Request) error {
	ref, err := readSubscriptionRef(r, "name")
	if err != nil {
		return err
	}
	list, err := h.subscriptions.Find(r.HTTP.Context(), r.DBName, ref)
	if err != nil {
		return err
	}
	return r.JSON(newSubscriptionState(r, list[0]))
}

// getSubscriptions lists subscriptions, sorted by name.
func (h *handler) getSubscriptions(r *web.Request) error {
	start, startErr := r.IntParam("start", 0)
	size, sizeErr := r.IntParam("pageSize", state.SubscriptionsMax)
	running, runningErr := r.BoolParam("running")
	ref, err := readSubscriptionFilter(r, "name")
	if err = cmp.Or(startErr, sizeErr, runningErr, err); err != nil {
		return err
	}
	find := h.subscriptions.Find
	if running {
		find = h.subscriptionsWithWorkers
	}
	list, err := find(r.HTTP.Context(), r.DBName, ref)
	if err != nil && !web.IsError[*state.SubscriptionMissingError](err) {
		return err
	}
	list = list[min(start, len(list)):]
	results := make([]subscriptionState, min(size, len(list)))
	for i := range results {
		results[i] = newSubscriptionState(r, list[i])
	}
	return r.JSON(struct{ Results []subscriptionState }{results})
}

func (h *handler) subscriptionsWithWorkers(ctx context.Context, database string, ref taskconfig.Ref) (list []subscriptions.Subscription, err error) {
	all, err := h.subscriptions.Status(ctx, database, ref)
	for _, s := range all {
		if len(s.OwnerStatus.Workers) > 0 {
			list = append(list, s.Subscription)
		}
	}
	return list, err
}

func (h *handler) dropSubscriptionWorkers(r *web.Request) error {
	ref, err := readSubscriptionRef(r, "name")
	if err != nil {
		return err
	}
	if err := h.subscriptions.DropWorkers(r.HTTP.Context(), r.DBName, ref, r.Params.Get("workerId")); err != nil {
		return err
	}
	r.Status = http.StatusNoContent
	return nil
}

// dryRunSubscription returns the items that a subscription with the definition in the body would
// deliver. It neither creates a subscription nor advances an existing one. It examines the
// documents in the property Ids or, if there are none, the change feed from the position in the
// property ChangeVector.
func (h *handler) dryRunSubscription(r *web.Request) error {
	size, err := r.IntParam("pageSize", dryRunItemsDefault)
	if err != nil {
		return err
	}
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	def, defErr := mergeSubscription(body, state.Subscription{})
	from, fromErr := web.StringField(body, "ChangeVector")
	ids, idsErr := readDryRunIDs(body)
	if err := cmp.Or(defErr, fromErr, idsErr, def.Check()); err != nil {
		return err
	}
	hub, err := h.subscriptions.Hub(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	result, err := hub.Try(r.HTTP.Context(), def.Query, def.SubscriptionOptions, from, ids, min(size, dryRunItemsMax))
	if err != nil {
		return err
	}
	writeSubscriptionDryRun(r, result)
	return nil
}

func readDryRunIDs(body jsondoc.Value) (ids []string, err error) {
	list, ok := body.Field("Ids")
	if !ok || list.IsNull() {
		return nil, nil
	}
	if list, err = web.ArrayField(body, "Ids", "document IDs"); err != nil {
		return nil, err
	}
	for id := range list.Items() {
		if id.Kind() != jsondoc.String || len(ids) == dryRunItemsMax {
			return nil, web.FieldError("Ids", list, "an array of at most "+strconv.Itoa(dryRunItemsMax)+" document IDs")
		}
		ids = append(ids, id.Str())
	}
	return ids, nil
}

// writeSubscriptionDryRun writes the response of dryRunSubscription. An item that failed appears as
// its document ID and its error (Exception). Scanned is the number of documents examined, and
// Complete is true if there were no more to examine.
func writeSubscriptionDryRun(r *web.Request, result *subscription.DryRun) {
	r.Str(`{"Results":[`)
	for i, item := range result.Items {
		if i > 0 {
			r.Str(`,`)
		}
		if item.Exception == "" {
			r.Raw(item.Data)
			continue
		}
		r.Str(`{"Id":`)
		r.Quote(item.ID)
		r.Str(`,"Exception":`)
		r.Quote(item.Exception)
		r.Str(`}`)
	}
	r.Str(`]`)
	if result.Includes == nil {
		r.Str(`,"Includes":{}`)
	}
	names := []string{"Includes", "CounterIncludes", "IncludedCounterNames", "TimeSeriesIncludes"}
	for i, text := range [][]byte{result.Includes, result.CounterIncludes, result.IncludedCounterNames, result.TimeSeriesIncludes} {
		if text != nil {
			r.Str(`,"` + names[i] + `":`)
			r.Raw(text)
		}
	}
	r.IntField(`,"Scanned":`, result.Scanned)
	r.Str(`,"Complete":` + strconv.FormatBool(result.Complete) + `}`)
}
