package taskapi

import (
	"context"
	"encoding/json"
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
)

// transferredSubscriptions implements transfer.Subscriptions with the rights of a request.
type transferredSubscriptions struct {
	service *subscriptions.Service
	request *web.Request
}

// All implements transfer.Subscriptions.
func (t transferredSubscriptions) All(ctx context.Context) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		list, err := t.service.Find(ctx, t.request.DBName, taskconfig.Ref{})
		if err != nil {
			yield(nil, err)
			return
		}
		for _, s := range list {
			if !yield(json.Marshal(stateOf(t.request, s))) {
				return
			}
		}
	}
}

// Put implements transfer.Subscriptions. One that exists gets the definition, and keeps its position. Preferred nodes are those of another cluster, and are left out.
func (t transferredSubscriptions) Put(ctx context.Context, item jsondoc.Value) (notes []string, err error) {
	var name, from string
	var disabled bool
	m := givenMembers{object: item}
	m.text("SubscriptionName", &name)
	m.text("ChangeVectorForNextBatchStartingPoint", &from)
	m.flag("Disabled", &disabled)
	if m.err != nil {
		return nil, m.err
	}
	def, err := defineSubscription(item, state.Subscription{})
	if err != nil {
		return nil, err
	}
	if def.Webhook != nil && !disabled { // a copy of a database must not call the receivers of the original by itself
		notes, disabled = append(notes, "has a webhook and was disabled: check its address and secret, then enable it"), true
	}
	c := subscriptions.Change{Ref: taskconfig.Ref{Name: name}, Disabled: &disabled}
	c.Define = func(old state.Subscription) (state.Subscription, error) {
		def.ID, def.Etag, def.Name = old.ID, old.Etag, old.Name
		return def, mayChange(t.request, old, def)
	}
	if _, err = t.service.Update(ctx, "", t.request.DBName, c, false); web.IsError[*state.SubscriptionMissingError](err) {
		if subscriptions.HasWritesOf(t.request.DB, from) {
			c.From = &from
		} else if from != "" {
			notes = append(notes, "starts from the beginning, as its position belongs to another database")
		}
		_, err = t.service.Create(ctx, "", t.request.DBName, c)
	}
	if err != nil {
		return nil, err
	}
	return notes, nil
}
