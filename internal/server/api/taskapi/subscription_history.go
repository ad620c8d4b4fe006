package taskapi

import (
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// getSubscriptionHistory returns the samples of a subscription's deliveries and lag from the last
// five minutes, oldest first. Delivered is a running total, not the number of deliveries since the
// previous sample. Owner is the node that took the samples.
func (h *handler) getSubscriptionHistory(r *web.Request) error {
	ref, err := readSubscriptionRef(r, "name")
	if err != nil {
		return err
	}
	list, owner, err := h.subscriptions.DeliveryHistory(r.HTTP.Context(), r.DBName, ref)
	if err != nil {
		return err
	}
	type sample struct {
		Time      time.Time
		Delivered int64
		Lag       *subscriptionLag
	}
	results := make([]sample, len(list))
	for i, s := range list {
		results[i] = sample{Time: s.At, Delivered: s.Value.Delivered}
		if s.Value.LagKnown {
			results[i].Lag = newSubscriptionLag(s.Value.Lag, s.At)
		}
	}
	return r.JSON(struct {
		Time    time.Time
		Owner   *string
		Results []sample
	}{h.now().UTC(), web.NilIfEmpty(owner), results})
}

// newSubscriptionLag returns the JSON form of lag, with its age measured at the given time.
func newSubscriptionLag(lag job.Lag, at time.Time) *subscriptionLag {
	result := &subscriptionLag{Documents: lag.Items, AtLeast: lag.More}
	if !lag.Since.IsZero() {
		result.Seconds = float64(max(0, at.Sub(lag.Since)).Milliseconds()) / 1000
	}
	return result
}
