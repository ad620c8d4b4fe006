package api

import (
	"time"

	"github.com/rookerydb/rookery/internal/tasks/job"
)

// getDatabaseHistory tells how far a database was in the last minutes.
func (h *handler) getDatabaseHistory(r *request) error {
	type sample struct {
		Time                    time.Time
		LastEtag, Indexed, Size int64
	}
	results := []sample{}
	for _, s := range h.server.ActivityHistory(r.dbName) {
		results = append(results, sample{s.At, s.Value.LastEtag, s.Value.Indexed, s.Value.DiskBytes})
	}
	return r.json(struct{ Results []sample }{results})
}

// getSubscriptionHistory tells the same of a subscription.
func (h *handler) getSubscriptionHistory(r *request) error {
	ref, err := r.subscriptionRef("name")
	if err != nil {
		return err
	}
	list, owner, err := h.server.DeliveryHistory(r.http.Context(), r.dbName, ref)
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
			results[i].Lag = lagAt(s.Value.Lag, s.At)
		}
	}
	return r.json(struct {
		Time    time.Time
		Owner   *string
		Results []sample
	}{h.now().UTC(), optional(owner), results})
}

// lagAt tells a lag as it was at a time.
func lagAt(lag job.Lag, at time.Time) *subscriptionLag {
	told := &subscriptionLag{Documents: lag.Items, AtLeast: lag.More}
	if !lag.Since.IsZero() {
		told.Seconds = float64(max(0, at.Sub(lag.Since)).Milliseconds()) / 1000
	}
	return told
}
