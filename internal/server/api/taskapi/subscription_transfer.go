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

// subscriptionTransfer exports and imports subscriptions with the permissions of a request's
// caller. It implements transfer.Subscriptions.
type subscriptionTransfer struct {
	service *subscriptions.Service
	request *web.Request
}

// All yields the JSON form of each subscription of the database.
func (t subscriptionTransfer) All(ctx context.Context) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		list, err := t.service.Find(ctx, t.request.DBName, taskconfig.Ref{})
		if err != nil {
			yield(nil, err)
			return
		}
		for _, s := range list {
			if !yield(json.Marshal(newSubscriptionState(t.request, s))) {
				return
			}
		}
	}
}

// Put imports one subscription. An existing subscription gets the new definition and keeps its
// position. A new subscription starts at the exported position if this database has all writes up
// to that position, and from the beginning otherwise. A subscription with a webhook is always
// imported disabled. The preferred node is ignored, because it refers to another cluster.
//
// The returned notes are for the report of the import. They tell the user that the subscription was
// disabled, or that it lost its position.
func (t subscriptionTransfer) Put(ctx context.Context, item jsondoc.Value) (notes []string, err error) {
	var name, from string
	var disabled bool
	props := propertyReader{object: item}
	props.readString("SubscriptionName", &name)
	props.readString("ChangeVectorForNextBatchStartingPoint", &from)
	props.readBool("Disabled", &disabled)
	if props.err != nil {
		return nil, props.err
	}
	def, err := mergeSubscription(item, state.Subscription{})
	if err != nil {
		return nil, err
	}
	// A copy of a database must not start calling the original's webhooks on its own.
	if def.Webhook != nil && !disabled {
		notes, disabled = append(notes, "has a webhook and was disabled: check its address and secret, then enable it"), true
	}
	change := subscriptions.Change{Name: name, Disabled: &disabled}
	change.Define = func(old state.Subscription) (state.Subscription, error) {
		def.ID, def.Etag, def.Name = old.ID, old.Etag, old.Name
		return def, checkWebhookPermission(t.request, old, def)
	}
	if _, err = t.service.Update(ctx, "", t.request.DBName, change, false); web.IsError[*state.SubscriptionMissingError](err) {
		if subscriptions.HasAllWrites(t.request.DB, from) {
			change.From = &from
		} else if from != "" {
			notes = append(notes, "starts from the beginning, as its position belongs to another database")
		}
		_, err = t.service.Create(ctx, "", t.request.DBName, change)
	}
	if err != nil {
		return nil, err
	}
	return notes, nil
}
