package api

import (
	"cmp"
	"context"
	"net/http"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// putSubscription creates a subscription. With the parameter id, it changes that one.
func (h *handler) putSubscription(r *request) error {
	c, _, err := r.readSubscriptionChange()
	if err != nil {
		return err
	}
	ref, err := r.subscriptionFilter("name")
	if err != nil {
		return err
	}
	var done server.ChangedSubscription
	if c.ID = ref.ID; c.ID != 0 {
		done, err = h.server.UpdateSubscription(r.http.Context(), r.raftRequestID(), r.dbName, c, true)
	} else {
		done, err = h.server.CreateSubscription(r.http.Context(), r.raftRequestID(), r.dbName, c)
	}
	if err != nil {
		return err
	}
	if done.Modified {
		r.status = http.StatusCreated
	}
	return r.changedSubscription(done)
}

func (h *handler) updateSubscription(r *request) error {
	c, body, err := r.readSubscriptionChange()
	if err != nil {
		return err
	}
	createNew, err := boolMember(body, "CreateNew")
	if err != nil {
		return err
	}
	if c.SubscriptionRef == (server.SubscriptionRef{}) {
		return &invalidError{what: "property Name", want: "the name of a subscription, or its ID in the property Id"}
	}
	done, err := h.server.UpdateSubscription(r.http.Context(), r.raftRequestID(), r.dbName, c, createNew)
	if err != nil {
		return err
	}
	if !done.Modified {
		r.status = http.StatusNotModified
		return nil
	}
	return r.changedSubscription(done)
}

func (r *request) readSubscriptionChange() (server.SubscriptionChange, jsondoc.Value, error) {
	body, err := r.readObject()
	if err != nil {
		return server.SubscriptionChange{}, body, err
	}
	c, err := r.subscriptionChange(body)
	return c, body, err
}

func (r *request) changedSubscription(done server.ChangedSubscription) error {
	return r.json(struct {
		Name             string
		SubscriptionID   uint64 `json:"SubscriptionId"`
		RaftCommandIndex uint64
	}{done.Name, done.ID, done.Index})
}

// deleteSubscription succeeds for one that is gone already, so that a request can be repeated.
func (h *handler) deleteSubscription(r *request) error {
	ref, err := r.subscriptionRef("taskName")
	if err != nil {
		return err
	}
	_, err = h.server.DeleteSubscription(r.http.Context(), r.raftRequestID(), r.dbName, ref, func(def state.Subscription) error { return r.mayChange(def) })
	if err != nil && !is[*state.SubscriptionMissingError](err) {
		return err
	}
	r.status = http.StatusNoContent
	return nil
}

// subscriptionFilter reads the parameter id, and the one that has a name. Both may be missing.
func (r *request) subscriptionFilter(nameParam string) (server.SubscriptionRef, error) {
	text := r.params.get("id")
	id, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 63)
	if err != nil {
		return server.SubscriptionRef{}, &invalidError{what: "parameter id", value: text, want: "the SubscriptionId of a subscription"}
	}
	return server.SubscriptionRef{ID: id, Name: r.params.get(nameParam)}, nil
}

// subscriptionRef is subscriptionFilter for a request that must select one.
func (r *request) subscriptionRef(nameParam string) (server.SubscriptionRef, error) {
	ref, err := r.subscriptionFilter(nameParam)
	if err == nil && ref == (server.SubscriptionRef{}) {
		err = &invalidError{what: "parameter " + nameParam, want: "the name of a subscription"}
	}
	return ref, err
}

func (h *handler) getSubscriptionState(r *request) error {
	ref, err := r.subscriptionRef("name")
	if err != nil {
		return err
	}
	list, err := h.server.FindSubscriptions(r.http.Context(), r.dbName, ref)
	if err != nil {
		return err
	}
	return r.json(r.stateOf(list[0]))
}

// getSubscriptions lists subscriptions by name.
func (h *handler) getSubscriptions(r *request) error {
	start, startErr := r.intParam("start", 0)
	size, sizeErr := r.intParam("pageSize", state.SubscriptionsMax)
	running, runningErr := r.boolParam("running")
	ref, err := r.subscriptionFilter("name")
	if err = cmp.Or(startErr, sizeErr, runningErr, err); err != nil {
		return err
	}
	find := h.server.FindSubscriptions
	if running {
		find = h.subscriptionsWithWorkers
	}
	list, err := find(r.http.Context(), r.dbName, ref)
	if err != nil && !is[*state.SubscriptionMissingError](err) {
		return err
	}
	list = list[min(start, len(list)):]
	results := make([]subscriptionState, min(size, len(list)))
	for i := range results {
		results[i] = r.stateOf(list[i])
	}
	return r.json(struct{ Results []subscriptionState }{results})
}

func (h *handler) subscriptionsWithWorkers(ctx context.Context, database string, ref server.SubscriptionRef) (list []server.Subscription, err error) {
	all, err := h.server.SubscriptionStatus(ctx, database, ref)
	for _, s := range all {
		if len(s.Served.Workers) > 0 {
			list = append(list, s.Subscription)
		}
	}
	return list, err
}

func (h *handler) dropSubscriptionWorkers(r *request) error {
	ref, err := r.subscriptionRef("name")
	if err != nil {
		return err
	}
	if err := h.server.DropWorkers(r.http.Context(), r.dbName, ref, r.params.get("workerId")); err != nil {
		return err
	}
	r.status = http.StatusNoContent
	return nil
}

// trySubscription answers with what a subscription would deliver. It moves nothing.
func (h *handler) trySubscription(r *request) error {
	size, err := r.intParam("pageSize", trialItemsDefault)
	if err != nil {
		return err
	}
	body, err := r.readObject()
	if err != nil {
		return err
	}
	def, defErr := defineSubscription(body, state.Subscription{})
	from, fromErr := stringMember(body, "ChangeVector")
	ids, idsErr := trialIDs(body)
	if err := cmp.Or(defErr, fromErr, idsErr, def.Check()); err != nil {
		return err
	}
	hub, err := h.server.Subscriptions(r.http.Context(), r.dbName)
	if err != nil {
		return err
	}
	trial, err := hub.Try(r.http.Context(), def.Query, def.SubscriptionOptions, from, ids, min(size, trialItemsMax))
	if err != nil {
		return err
	}
	r.subscriptionTrial(trial)
	return nil
}

func trialIDs(body jsondoc.Value) (ids []string, err error) {
	list, ok := body.Field("Ids")
	if !ok || list.IsNull() {
		return nil, nil
	}
	if list, err = arrayMember(body, "Ids", "document IDs"); err != nil {
		return nil, err
	}
	for id := range list.Items() {
		if id.Kind() != jsondoc.String || len(ids) == trialItemsMax {
			return nil, memberError("Ids", list, "an array of at most "+itoa(trialItemsMax)+" document IDs")
		}
		ids = append(ids, id.Str())
	}
	return ids, nil
}

func (r *request) subscriptionTrial(t *subscription.Trial) {
	r.str(`{"Results":[`)
	for i, item := range t.Items {
		if i > 0 {
			r.str(`,`)
		}
		if item.Exception == "" {
			r.raw(item.Data)
			continue
		}
		r.str(`{"Id":`)
		r.quote(item.ID)
		r.str(`,"Exception":`)
		r.quote(item.Exception)
		r.str(`}`)
	}
	r.str(`]`)
	if t.Includes == nil {
		r.str(`,"Includes":{}`)
	}
	names := []string{"Includes", "CounterIncludes", "IncludedCounterNames", "TimeSeriesIncludes"}
	for i, text := range [][]byte{t.Includes, t.CounterIncludes, t.IncludedCounterNames, t.TimeSeriesIncludes} {
		if text != nil {
			r.str(`,"` + names[i] + `":`)
			r.raw(text)
		}
	}
	r.member(`,"Scanned":`, t.Scanned)
	r.str(`,"Complete":` + strconv.FormatBool(t.Complete) + `}`)
}
