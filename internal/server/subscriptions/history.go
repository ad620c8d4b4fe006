package subscriptions

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/samples"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// DeliverySample is a sample of the progress of a subscription.
type DeliverySample struct {
	// Delivered is the subscription's running total of processed items (job.Progress.Processed).
	Delivered int64
	Lag       job.Lag
	LagKnown  bool

	// The database's last etag and the subscription's position when Lag was computed.
	etag     int64
	position string
}

// history holds the recent samples of the subscriptions of one database.
type history struct {
	mu         sync.Mutex                                 // guards deliveries
	deliveries map[uint64]*samples.Window[DeliverySample] // by subscription ID, for the subscriptions that this node owns
}

// Sample adds a sample to the history of each subscription that this node owns. lastEtag is the
// database's last etag at the time now.
func (rep *Replica) Sample(now time.Time, lastEtag int64) {
	view, err := rep.localView(rep.service)
	if err != nil {
		return // The database was deleted.
	}
	rep.history.add(now, view.sampleDeliveries(lastEtag, now.Add(historyLagTimeMax)))
}

// sampleDeliveries returns a sample of each subscription that this node owns, by ID. etag is the
// database's last etag. It reuses the lag of a subscription's previous sample if that lag is still
// valid. Otherwise it computes the lag, but only until deadline; after that, the lag is unknown.
func (v *subscriptionView) sampleDeliveries(etag int64, deadline time.Time) map[uint64]DeliverySample {
	byID := map[uint64]DeliverySample{}
	for _, def := range v.record.Subscriptions {
		status := v.taskStatus(def)
		if status.Owner.Tag != v.service.cluster.Tag() {
			continue
		}
		d := DeliverySample{Delivered: status.Progress.Processed, etag: etag, position: status.Progress.Position}
		if prev := v.replica.history.lastDelivery(def.ID); prev.lagStillValid(d) {
			d = prev
		} else if !v.service.now().After(deadline) {
			if lag := v.replica.Jobs.WithLag(status).Lag; lag != nil {
				d.Lag, d.LagKnown = *lag, true
			}
		}
		byID[def.ID] = d
	}
	return byID
}

// lagStillValid reports whether the lag of d also holds for next. That is the case if the
// subscription has not advanced, and either the database has no new writes or the lag had already
// reached the limit at which counting stops.
func (d DeliverySample) lagStillValid(next DeliverySample) bool {
	return d.LagKnown && d.Delivered == next.Delivered && d.position == next.position && (d.etag == next.etag || d.Lag.More)
}

func (h *history) lastDelivery(id uint64) (d DeliverySample) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if window := h.deliveries[id]; window != nil {
		d, _ = window.Newest()
	}
	return d
}

// add records one round of samples. It drops the history of subscriptions that are not in
// deliveries, because they were deleted or have moved to another node.
func (h *history) add(at time.Time, deliveries map[uint64]DeliverySample) {
	h.mu.Lock()
	defer h.mu.Unlock()
	kept := make(map[uint64]*samples.Window[DeliverySample], len(deliveries))
	for id, d := range deliveries {
		if kept[id] = h.deliveries[id]; kept[id] == nil {
			kept[id] = &samples.Window[DeliverySample]{}
		}
		kept[id].Add(at, d)
	}
	h.deliveries = kept
}

func (h *history) deliverySamples(def state.Subscription) []samples.Sample[DeliverySample] {
	h.mu.Lock()
	defer h.mu.Unlock()
	if window := h.deliveries[def.ID]; window != nil {
		return window.Samples()
	}
	return nil
}

// DeliveryHistory returns a subscription's samples of the last five minutes, oldest first, and the
// tag of the owner that has taken them. Both are empty if the subscription has no owner. Errors:
// those of Find, and *OwnerUnreachableError.
func (s *Service) DeliveryHistory(ctx context.Context, database string, ref taskconfig.Ref) (list []samples.Sample[DeliverySample], owner string, err error) {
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
