package taskapi

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// subscriptionStatus is the JSON form of a subscription together with its current activity.
// OwnerReason says why Owner is the owner, or why there is none. State and Reason are the results
// of summarizeState. InFlight counts the documents that workers have received but not yet
// acknowledged, and Retrying counts the failed documents that wait for another delivery.
type subscriptionStatus struct {
	subscriptionState
	Owner                           *string
	OwnerReason, State, Reason      string
	Lag                             *subscriptionLag
	Delivered                       int64
	InFlight, Retrying, DeadLetters int
	Workers                         []workerStatus
	Errors                          []subscriptionFailure
}

// subscriptionLag describes the documents that a subscription has yet to deliver. AtLeast means
// that counting stopped early, so Documents is a lower bound. Seconds is how long the oldest of
// them has been due.
type subscriptionLag struct {
	Documents int64
	AtLeast   bool
	Seconds   float64
}

// workerStatus is the JSON form of subscription.WorkerStatus. Waiting means that the worker is on
// standby: it is connected, but gets no batches until it can take another worker's place.
type workerStatus struct {
	ID                string `json:"Id"`
	Strategy          subscription.Strategy
	Protocol, Address string
	ConnectedAt       time.Time
	InFlight          int
	Delivered         int64
	Waiting           bool
}

// subscriptionFailure is a recent error of a subscription. ID is a document ID, and is empty if the
// error is not about one document.
type subscriptionFailure struct {
	At      time.Time
	Node    string
	ID      string `json:"Id"`
	Message string
}

func (h *handler) getSubscriptionStatus(r *web.Request) error {
	ref, err := readSubscriptionFilter(r, "name")
	if err != nil {
		return err
	}
	list, err := h.subscriptions.Status(r.HTTP.Context(), r.DBName, ref)
	if err != nil {
		return err
	}
	now, results := h.now(), make([]subscriptionStatus, len(list))
	for i := range list {
		results[i] = newSubscriptionStatus(r, &list[i], now)
	}
	return r.JSON(struct{ Results []subscriptionStatus }{results})
}

func newSubscriptionStatus(r *web.Request, s *subscriptions.LiveStatus, now time.Time) subscriptionStatus {
	status := subscriptionStatus{
		subscriptionState: newSubscriptionState(r, s.Subscription), Owner: web.NilIfEmpty(s.Status.Owner.Tag),
		OwnerReason: s.Status.Owner.Why, Delivered: s.Status.Progress.Processed,
		InFlight: s.OwnerStatus.InFlight, Retrying: s.Failures.Retrying, DeadLetters: s.Failures.Dead,
		Workers: []workerStatus{}, Errors: []subscriptionFailure{},
	}
	status.State, status.Reason = summarizeState(s)
	if lag := s.Status.Lag; lag != nil {
		status.Lag = newSubscriptionLag(*lag, now)
	}
	for _, w := range s.OwnerStatus.Workers {
		status.Workers = append(status.Workers, workerStatus{
			w.ID, w.Strategy, w.Protocol, w.Address, w.ConnectedAt.UTC(), w.InFlight, w.Delivered, w.Waiting,
		})
	}
	for _, e := range s.OwnerStatus.Errors {
		status.Errors = append(status.Errors, subscriptionFailure{e.At.UTC(), e.Node, e.ID, e.Message})
	}
	// Add the last error that was saved in the cluster state, unless the owner already lists it. An
	// owner keeps its errors in memory, so only the saved error survives a restart or a change of
	// owner.
	if last := s.Status.Progress.LastError; last.Message != "" &&
		!slices.ContainsFunc(status.Errors, func(e subscriptionFailure) bool { return e.Message == last.Message }) {
		status.Errors = append(status.Errors, subscriptionFailure{At: last.At, Node: last.Node, Message: last.Message})
		slices.SortStableFunc(status.Errors, func(a, b subscriptionFailure) int { return b.At.Compare(a.At) })
	}
	return status
}

// summarizeState returns a one-word state of a subscription, and the reason for that state unless
// it is obvious.
func summarizeState(s *subscriptions.LiveStatus) (state, reason string) {
	owner, progress := s.Status.Owner, s.Status.Progress
	switch {
	case s.Status.Task.Paused && progress.Failing:
		return "Disabled", progress.LastError.Message
	case s.Status.Task.Paused:
		return "Disabled", ""
	case owner.Tag == "":
		return "Stopped", owner.Why
	case s.OwnerErr != nil:
		return "Stopped", s.OwnerErr.Error()
	case !s.OwnerStatus.Running && progress.Failing:
		return "Retrying", progress.LastError.Message
	case !s.OwnerStatus.Running && s.Status.State == job.Moving:
		return "Stopped", "it is moving from node " + s.Status.Task.Holder + " to node " + owner.Tag
	case !s.OwnerStatus.Running:
		return "Stopped", "node " + owner.Tag + " has not started it yet"
	case s.OwnerStatus.Trouble != "":
		return "Retrying", s.OwnerStatus.Trouble
	case len(s.OwnerStatus.Workers) == 0:
		return "NoWorker", ""
	case s.OwnerStatus.InFlight > 0 || s.Status.Lag != nil && s.Status.Lag.Items > 0:
		return "Running", ""
	}
	return "Idle", ""
}

// getSubscriptionConnections lists the workers of a subscription in the format of the official
// clients. It omits the workers that are on standby.
func (h *handler) getSubscriptionConnections(r *web.Request) error {
	ref, err := readSubscriptionRef(r, "name")
	if err != nil {
		return err
	}
	list, err := h.subscriptions.Status(r.HTTP.Context(), r.DBName, ref)
	if err == nil {
		err = list[0].OwnerErr
	}
	if err != nil {
		return err
	}
	type connection struct {
		ClientURI string `json:"ClientUri"`
		WorkerID  string `json:"WorkerId"`
		Strategy  subscription.Strategy
	}
	connections, mode := []connection{}, "None"
	for _, w := range list[0].OwnerStatus.Workers {
		if w.Waiting {
			continue
		}
		connections, mode = append(connections, connection{w.Address, w.ID, w.Strategy}), "Single"
		if w.Strategy == subscription.Concurrent {
			mode = "Concurrent"
		}
	}
	return r.JSON(struct {
		Results          []connection
		SubscriptionMode string
	}{connections, mode})
}
