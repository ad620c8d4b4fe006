package subscriptions

import (
	"context"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// DeliverySample is a sample of the progress of a subscription. Nodes exchange it as JSON.
type DeliverySample struct {
	At    time.Time
	Value struct {
		Delivered int64 // the running total of processed items
		Lag       job.Lag
		LagKnown  bool
	}
}

// deliverySamples returns the recent samples of a subscription from the metrics of this node.
func (v *subscriptionView) deliverySamples(def state.Subscription) (list []DeliverySample) {
	h := v.service.metrics()
	labels := metrics.Labels{v.record.Name, state.SubscriptionKind, def.Name}
	id := strconv.FormatUint(def.ID, 10)
	for processed := range h.RecentPoints(metrics.TaskProcessedTotal, labels, v.replica.OpenedAt) {
		if processed.Note != id {
			continue // a deleted subscription had the same name
		}
		sample := DeliverySample{At: processed.At}
		sample.Value.Delivered = int64(processed.Value)
		if items, ok := h.PointAt(metrics.TaskLagItems, labels, sample.At); ok {
			sample.Value.Lag = job.Lag{Items: int64(items.Value), More: items.Note != ""}
			sample.Value.LagKnown = true
		}
		if age, _ := h.PointAt(metrics.TaskLagSeconds, labels, sample.At); age.Value > 0 {
			sample.Value.Lag.Since = sample.At.Add(-metrics.Duration(age.Value))
		}
		list = append(list, sample)
	}
	return list
}

// DeliveryHistory returns a subscription's samples of the last five minutes, oldest first, and the
// tag of the owner that has taken them. Both are empty if the subscription has no owner. Errors:
// those of Find, and *OwnerUnreachableError.
func (s *Service) DeliveryHistory(ctx context.Context, database string, ref taskconfig.Ref) (list []DeliverySample, owner string, err error) {
	view, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return nil, "", err
	}
	def, err := ref.FindSubscription(view.record)
	if err != nil {
		return nil, "", err
	}
	sub := Subscription{Subscription: def, Status: view.taskStatus(def)}
	responses, errs := view.callOwners(ctx, []Subscription{sub}, workersRequest{History: true})
	return responses[0].History, sub.Status.Owner.Tag, errs[0]
}
