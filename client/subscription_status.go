package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// SubscriptionStatus is what a subscription is doing now. State returns its definition.
type SubscriptionStatus struct {
	Name               string `json:"SubscriptionName"`
	Owner, OwnerReason string // tag of the node that serves the workers, and why that one
	State, Reason      string // Running, Idle, NoWorker, Retrying, Disabled or Stopped, and why
	Lag                SubscriptionLag

	Delivered, InFlight, Retrying, DeadLetters int64 // documents

	Workers []WorkerStatus
	Errors  []DeliveryFailure // the latest
}

// SubscriptionLag is how far a subscription is behind.
type SubscriptionLag struct {
	Documents int64
	AtLeast   bool    // the server stopped counting
	Seconds   float64 // age of the oldest of them
}

// WorkerStatus describes a connected worker.
type WorkerStatus struct {
	ID                  string
	Strategy            Strategy
	Protocol, Address   string
	ConnectedAt         time.Time
	InFlight, Delivered int64
	Waiting             bool // for another worker to leave
}

// DeliveryFailure is a recent error of a subscription.
type DeliveryFailure struct {
	At       time.Time
	Node, ID string // ID is that of the document; may be empty
	Message  string
}

// Status returns the status of one subscription.
func (s Subscriptions) Status(ctx context.Context, name string) (SubscriptionStatus, error) {
	if name == "" {
		return SubscriptionStatus{}, errNoSubscriptionName()
	}
	list, err := s.statuses(ctx, url.Values{"name": {name}})
	if err != nil {
		return SubscriptionStatus{}, err
	}
	if len(list) != 1 {
		return SubscriptionStatus{}, &AnswerError{"/subscriptions/status", errors.New("one name must have one result")}
	}
	return list[0], nil
}

// Statuses returns the status of all subscriptions.
func (s Subscriptions) Statuses(ctx context.Context) ([]SubscriptionStatus, error) {
	return s.statuses(ctx, nil)
}

func (s Subscriptions) statuses(ctx context.Context, query url.Values) ([]SubscriptionStatus, error) {
	var body struct{ Results []SubscriptionStatus }
	err := s.ask(ctx, &call{method: http.MethodGet, path: "/subscriptions/status", query: query, effect: reads}, &body)
	return body.Results, err
}

// Trial is what TrySubscription found.
type Trial[T any] struct {
	Items    []*Item[T]
	Scanned  int64 // documents that were examined
	Complete bool  // there are no more
}

// TrySubscription returns the first items that d would deliver, limit at most (0: the server's default). With ids it examines only these documents.
// It creates nothing, and uses only the Query, From and Deletes of d.
func TrySubscription[T any](ctx context.Context, s *Store, d Subscription, limit int, ids ...string) (Trial[T], error) {
	c := &call{method: http.MethodPost, path: "/subscriptions/try", query: url.Values{}, effect: reads, body: mustJSON(struct {
		Query        string
		ChangeVector string   `json:",omitempty"`
		IDs          []string `json:"Ids,omitempty"`
		Deletes      bool
	}{d.Query, d.From, ids, d.Deletes})}
	if limit > 0 {
		c.query.Set("pageSize", strconv.Itoa(limit))
	}
	var body struct {
		Results  []json.RawMessage
		Scanned  int64
		Complete bool
	}
	if err := s.Subscriptions().ask(ctx, c, &body); err != nil {
		return Trial[T]{}, err
	}
	raw := make([]rawItem, len(body.Results))
	for i, text := range body.Results {
		if err := raw[i].parseTried(text); err != nil {
			return Trial[T]{}, &AnswerError{c.path, err}
		}
	}
	return Trial[T]{decodeItems[T](s, raw), body.Scanned, body.Complete}, nil
}
