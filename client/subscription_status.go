package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/client/internal/batchstream"
)

// SubscriptionStatus describes the current activity of a subscription. For its definition, see
// [Subscriptions.State].
type SubscriptionStatus struct {
	Name               string `json:"SubscriptionName"`
	Owner, OwnerReason string // tag of the node that serves the workers, and why it was chosen
	// State is "Running", "Idle", "NoWorker", "Retrying", "Disabled" or "Stopped". Reason explains
	// the state.
	State, Reason string
	Lag           SubscriptionLag

	Delivered, InFlight, Retrying, DeadLetters int64 // numbers of documents

	Workers []WorkerStatus
	Errors  []DeliveryFailure // the most recent errors
}

// SubscriptionLag describes how far a subscription is behind the database.
type SubscriptionLag struct {
	Documents int64
	AtLeast   bool    // the server stopped counting, so Documents is a lower bound
	Seconds   float64 // age of the oldest pending document
}

// WorkerStatus describes a connected worker.
type WorkerStatus struct {
	ID                  string
	Strategy            Strategy
	Protocol, Address   string
	ConnectedAt         time.Time
	InFlight, Delivered int64
	Waiting             bool // the worker is waiting for another worker to disconnect
}

// A DeliveryFailure describes a recent error of a subscription.
type DeliveryFailure struct {
	At       time.Time
	Node, ID string // ID is the document ID, and may be empty
	Message  string
}

// Status returns the status of the named subscription.
func (s Subscriptions) Status(ctx context.Context, name string) (SubscriptionStatus, error) {
	if name == "" {
		return SubscriptionStatus{}, errNoSubscriptionName()
	}
	list, err := s.statuses(ctx, url.Values{"name": {name}})
	if err != nil {
		return SubscriptionStatus{}, err
	}
	if len(list) != 1 {
		return SubscriptionStatus{}, &AnswerError{"/subscriptions/status", errors.New("expected one result for one name")}
	}
	return list[0], nil
}

// Statuses returns the status of every subscription of the database.
func (s Subscriptions) Statuses(ctx context.Context) ([]SubscriptionStatus, error) {
	return s.statuses(ctx, nil)
}

func (s Subscriptions) statuses(ctx context.Context, query url.Values) ([]SubscriptionStatus, error) {
	var body struct{ Results []SubscriptionStatus }
	err := s.doJSON(ctx, &call{method: http.MethodGet, path: "/subscriptions/status", query: query, effect: readOnly}, &body)
	return body.Results, err
}

// A Trial is the result of [TrySubscription].
type Trial[T any] struct {
	Items    []*Item[T]
	Scanned  int64 // number of documents examined
	Complete bool  // there are no further documents to examine
}

// TrySubscription performs a dry run of the definition def, and returns the first items that it
// would deliver. It returns at most limit items; 0 means the server's default. If ids are given, it
// examines only those documents.
//
// TrySubscription does not create a subscription. It uses only def.Query, def.From and def.Deletes.
func TrySubscription[T any](ctx context.Context, s *Store, def Subscription, limit int, ids ...string) (Trial[T], error) {
	c := &call{method: http.MethodPost, path: "/subscriptions/try", query: url.Values{}, effect: readOnly, body: mustJSON(struct {
		Query        string
		ChangeVector string   `json:",omitempty"`
		IDs          []string `json:"Ids,omitempty"`
		Deletes      bool
	}{def.Query, def.From, ids, def.Deletes})}
	if limit > 0 {
		c.query.Set("pageSize", strconv.Itoa(limit))
	}
	var body struct {
		Results  []json.RawMessage
		Scanned  int64
		Complete bool
	}
	if err := s.Subscriptions().doJSON(ctx, c, &body); err != nil {
		return Trial[T]{}, err
	}
	raw := make([]batchstream.Item, len(body.Results))
	for i, text := range body.Results {
		if err := raw[i].ParseDryRunResult(text); err != nil {
			return Trial[T]{}, &AnswerError{c.path, err}
		}
	}
	return Trial[T]{decodeItems[T](s, raw), body.Scanned, body.Complete}, nil
}
