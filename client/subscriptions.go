package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Subscription is the definition of a durable feed of documents; Consume reads it. Only Query is required.
type Subscription struct {
	Name  string // empty in Create: the server generates one
	Query string // such as: from Orders where Total > 100 include Company
	// From is where the feed starts: FromBeginning, FromNow, FromTime or a change vector. Empty: at the beginning in Create, at its position in Update.
	From string

	MentorNode string // tag of the preferred owner
	Pinned     bool   // no other node takes over from MentorNode
	Disabled   bool

	Deletes bool   // also deliver deletes
	OrderBy string // path of the ordering key: documents with the same key are never with two workers at once
	// VisibilityTimeout is how long a worker may keep a batch before others get it. 0: as long as it stays connected.
	VisibilityTimeout time.Duration
	// Retries is the number of failed deliveries after which a document is a dead letter. The pause between them starts at RetryAfter (0: 1 s), and doubles
	// up to RetryAfterMax (0: 15 min).
	Retries                   int
	RetryAfter, RetryAfterMax time.Duration
	Delayed                   bool     // documents whose @refresh lies ahead wait until then
	Webhook                   *Webhook // the server posts the batches there
}

// Values for Subscription.From.
const (
	FromBeginning = "BeginningOfTime" // all documents
	FromNow       = "LastDocument"    // those that are written from now on
)

// FromTime is the value for Subscription.From that skips the documents last written before t.
func FromTime(t time.Time) string { return t.UTC().Format(dateFormat) }

// Webhook is an address that receives the batches of a subscription. The secrets that sign them are named as in the cluster's secret store.
type Webhook struct {
	URL                            string
	SecretName, PreviousSecretName string
	MaxDocs                        int           // in one request; 0: the server's default
	Timeout                        time.Duration // of one request; 0: the server's default
}

// SubscriptionState is a definition, whose From is empty, and how far its workers have come.
type SubscriptionState struct {
	Subscription

	ID                               int64
	Position                         string    // a change vector, from which another subscription can start; empty at the beginning
	LastAcknowledged, LastConnection time.Time // zero: never
}

// Subscriptions manages the subscriptions of a store's database. A name that does not exist gives a *SubscriptionMissingError.
type Subscriptions struct{ store *Store }

// Subscriptions sends nothing.
func (s *Store) Subscriptions() Subscriptions { return Subscriptions{s} }

// Create creates a subscription and returns its name. It is no error if the name exists with the same definition.
func (s Subscriptions) Create(ctx context.Context, d Subscription) (name string, err error) {
	body := d.body()
	if d.Webhook == nil {
		body.Webhook = nil
	}
	return s.decide(ctx, http.MethodPut, "/subscriptions", url.Values{}, mustJSON(body))
}

// Update replaces the definition that has d's name. The position stays unless d.From is set. Connected workers continue with the new definition.
func (s Subscriptions) Update(ctx context.Context, d Subscription) error {
	return s.update(ctx, d.body())
}

// CreateOrUpdate is Update that creates a subscription that does not exist. A program can call it at each start, with an empty From.
func (s Subscriptions) CreateOrUpdate(ctx context.Context, d Subscription) error {
	body := d.body()
	body.CreateNew = true
	return s.update(ctx, body)
}

func (s Subscriptions) update(ctx context.Context, body definitionBody) error {
	if body.Name == "" {
		return errNoSubscriptionName()
	}
	_, err := s.decide(ctx, http.MethodPost, "/subscriptions/update", url.Values{}, mustJSON(body))
	return err
}

func errNoSubscriptionName() error {
	return &UsageError{"the name of the subscription is empty", "pass the name that Create returned"}
}

// Delete deletes a subscription with its dead letters, and ends its workers. One that does not exist is no error.
func (s Subscriptions) Delete(ctx context.Context, name string) error {
	_, err := s.decide(ctx, http.MethodDelete, "/subscriptions", url.Values{"taskName": {name}}, nil)
	if is[*SubscriptionMissingError](err) {
		return nil
	}
	return err
}

// Disable ends the workers of a subscription, and refuses new ones until Enable. The position stays.
func (s Subscriptions) Disable(ctx context.Context, name string) error {
	return s.setDisabled(ctx, name, true)
}

// Enable undoes Disable.
func (s Subscriptions) Enable(ctx context.Context, name string) error {
	return s.setDisabled(ctx, name, false)
}

func (s Subscriptions) setDisabled(ctx context.Context, name string, disabled bool) error {
	query := url.Values{"type": {"Subscription"}, "taskName": {name}, "disable": {strconv.FormatBool(disabled)}}
	_, err := s.decide(ctx, http.MethodPost, "/admin/tasks/state", query, nil)
	return err
}

// Drop disconnects the worker with that ID, or all workers if it is empty. Their Consume returns a *SubscriptionClosedError.
func (s Subscriptions) Drop(ctx context.Context, name, workerID string) error {
	if name == "" {
		return errNoSubscriptionName()
	}
	query := url.Values{"name": {name}}
	if workerID != "" {
		query.Set("workerId", workerID)
	}
	return s.ask(ctx, &call{method: http.MethodPost, path: "/subscriptions/drop", query: query, effect: repeatable}, nil)
}

// State returns one subscription.
func (s Subscriptions) State(ctx context.Context, name string) (SubscriptionState, error) {
	var body stateBody
	err := s.ask(ctx, &call{method: http.MethodGet, path: "/subscriptions/state", query: url.Values{"name": {name}}, effect: reads}, &body)
	return body.state(), err
}

// List returns all subscriptions.
func (s Subscriptions) List(ctx context.Context) ([]SubscriptionState, error) {
	var list []SubscriptionState
	for {
		var page struct{ Results []stateBody }
		query := url.Values{"start": {strconv.Itoa(len(list))}, "pageSize": {strconv.Itoa(subscriptionsPerPage)}}
		if err := s.ask(ctx, &call{method: http.MethodGet, path: "/subscriptions", query: query, effect: reads}, &page); err != nil {
			return nil, err
		}
		for _, body := range page.Results {
			list = append(list, body.state())
		}
		if len(page.Results) < subscriptionsPerPage {
			return list, nil
		}
	}
}

// decide sends a change that goes through the cluster's log, and returns the name in its response.
func (s Subscriptions) decide(ctx context.Context, method, path string, query url.Values, body []byte) (name string, err error) {
	query.Set("raft-request-id", requestID())
	var done struct {
		Name             string
		RaftCommandIndex int64
	}
	err = s.ask(ctx, &call{method: method, path: path, query: query, body: body, effect: repeatable}, &done)
	s.store.noteRaftIndex(done.RaftCommandIndex)
	return done.Name, err
}

// ask sends c and decodes the response, if it has a body.
func (s Subscriptions) ask(ctx context.Context, c *call, into any) error {
	a, err := s.store.do(ctx, c)
	if e, ok := err.(*ServerError); ok && e.Status == http.StatusNotModified { //nolint:errorlint // only the response itself: an update that changes nothing
		return nil
	}
	if err != nil || into == nil || len(a.body) == 0 {
		return err
	}
	if err := json.Unmarshal(a.body, into); err != nil {
		return &AnswerError{a.url, err}
	}
	return nil
}
