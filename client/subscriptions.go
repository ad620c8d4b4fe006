package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// A Subscription is the definition of a durable feed of documents. Create it with
// [Subscriptions.Create], and read it with [Consume]. Only Query is required.
type Subscription struct {
	Name  string // if empty in Create, the server generates a name
	Query string // such as "from Orders where Total > 100 include Company"
	// From is where the feed starts: FromBeginning, FromNow, a result of FromTime, or a change
	// vector. If From is empty, Create starts at the beginning, and Update keeps the current
	// position.
	From string

	MentorNode string // tag of the preferred node for serving the subscription
	Pinned     bool   // never fail over from MentorNode to another node
	Disabled   bool

	Deletes bool // also deliver deletions
	// OrderBy is the path of the field that holds the ordering key. Documents with the same key are
	// never assigned to two workers at the same time.
	OrderBy string
	// VisibilityTimeout is how long a worker may hold a batch before the batch is delivered to
	// another worker. Zero means for as long as the worker stays connected.
	VisibilityTimeout time.Duration
	// Retries is the number of failed deliveries after which a document becomes a dead letter; zero
	// means no limit. The delay between deliveries starts at RetryAfter (default 1 second), and
	// doubles up to RetryAfterMax (default 15 minutes).
	Retries                   int
	RetryAfter, RetryAfterMax time.Duration
	Delayed                   bool     // hold back each document until the time in its @refresh metadata
	Webhook                   *Webhook // if set, the server posts the batches to this webhook
}

// Values for [Subscription.From].
const (
	FromBeginning = "BeginningOfTime" // deliver all documents
	FromNow       = "LastDocument"    // deliver only documents written from now on
)

// FromTime returns a value for [Subscription.From] that skips the documents last written before t.
func FromTime(t time.Time) string { return t.UTC().Format(dateFormat) }

// A Webhook is an HTTP endpoint that receives the batches of a subscription. SecretName names the
// secret in the cluster's secret store that signs the requests. While secrets are being rotated,
// PreviousSecretName names the old one, and each request carries both signatures.
type Webhook struct {
	URL                            string
	SecretName, PreviousSecretName string
	MaxDocs                        int           // maximum per request; 0 means the server's default
	Timeout                        time.Duration // for one request; 0 means the server's default
}

// SubscriptionState holds the definition of a subscription and the progress of its workers. The
// From field of the definition is always empty.
type SubscriptionState struct {
	Subscription

	ID int64
	// Position is a change vector that can be used as the From of another subscription. It is empty
	// at the beginning of the feed.
	Position                         string
	LastAcknowledged, LastConnection time.Time // zero means never
}

// Subscriptions manages the subscriptions of a store's database. Unless noted otherwise, its
// methods return a [*SubscriptionMissingError] if the named subscription does not exist.
type Subscriptions struct{ store *Store }

// Subscriptions returns a handle for managing the subscriptions of the store's database. It does
// not contact the server.
func (s *Store) Subscriptions() Subscriptions { return Subscriptions{s} }

// Create creates a subscription and returns its name. It is not an error if a subscription with the
// same name and the same definition already exists.
func (s Subscriptions) Create(ctx context.Context, def Subscription) (name string, err error) {
	body := def.body()
	if def.Webhook == nil {
		body.Webhook = nil
	}
	return s.sendClusterCommand(ctx, http.MethodPut, "/subscriptions", url.Values{}, mustJSON(body))
}

// Update replaces the definition of the subscription named def.Name. The subscription keeps its
// position unless def.From is set. Connected workers continue with the new definition.
func (s Subscriptions) Update(ctx context.Context, def Subscription) error {
	return s.update(ctx, def.body())
}

// CreateOrUpdate is like [Subscriptions.Update] but creates the subscription if it does not exist.
// If def.From is empty, a program can safely call CreateOrUpdate each time it starts.
func (s Subscriptions) CreateOrUpdate(ctx context.Context, def Subscription) error {
	body := def.body()
	body.CreateNew = true
	return s.update(ctx, body)
}

func (s Subscriptions) update(ctx context.Context, body definitionBody) error {
	if body.Name == "" {
		return errNoSubscriptionName()
	}
	_, err := s.sendClusterCommand(ctx, http.MethodPost, "/subscriptions/update", url.Values{}, mustJSON(body))
	return err
}

func errNoSubscriptionName() error {
	return &UsageError{"the name of the subscription is empty", "pass the name that Create returned"}
}

// Delete deletes the named subscription and its dead letters, and disconnects its workers. It
// returns nil if the subscription does not exist.
func (s Subscriptions) Delete(ctx context.Context, name string) error {
	_, err := s.sendClusterCommand(ctx, http.MethodDelete, "/subscriptions", url.Values{"taskName": {name}}, nil)
	if is[*SubscriptionMissingError](err) {
		return nil
	}
	return err
}

// Disable disconnects the workers of the named subscription, and rejects new workers until
// [Subscriptions.Enable] is called. The subscription keeps its position.
func (s Subscriptions) Disable(ctx context.Context, name string) error {
	return s.setDisabled(ctx, name, true)
}

// Enable reenables a subscription that was disabled.
func (s Subscriptions) Enable(ctx context.Context, name string) error {
	return s.setDisabled(ctx, name, false)
}

func (s Subscriptions) setDisabled(ctx context.Context, name string, disabled bool) error {
	query := url.Values{"type": {"Subscription"}, "taskName": {name}, "disable": {strconv.FormatBool(disabled)}}
	_, err := s.sendClusterCommand(ctx, http.MethodPost, "/admin/tasks/state", query, nil)
	return err
}

// Drop disconnects the worker with the given ID from the named subscription, or all its workers if
// workerID is empty. The [Consume] call of each dropped worker returns a
// [*SubscriptionClosedError].
func (s Subscriptions) Drop(ctx context.Context, name, workerID string) error {
	if name == "" {
		return errNoSubscriptionName()
	}
	query := url.Values{"name": {name}}
	if workerID != "" {
		query.Set("workerId", workerID)
	}
	return s.doJSON(ctx, &call{method: http.MethodPost, path: "/subscriptions/drop", query: query, effect: idempotent}, nil)
}

// State returns the definition and the progress of the named subscription.
func (s Subscriptions) State(ctx context.Context, name string) (SubscriptionState, error) {
	var body stateBody
	err := s.doJSON(ctx, &call{method: http.MethodGet, path: "/subscriptions/state", query: url.Values{"name": {name}}, effect: readOnly},
		&body)
	return body.state(), err
}

// List returns the definition and the progress of every subscription of the database.
func (s Subscriptions) List(ctx context.Context) ([]SubscriptionState, error) {
	var list []SubscriptionState
	for {
		var page struct{ Results []stateBody }
		query := url.Values{"start": {strconv.Itoa(len(list))}, "pageSize": {strconv.Itoa(subscriptionsPerPage)}}
		if err := s.doJSON(ctx, &call{method: http.MethodGet, path: "/subscriptions", query: query, effect: readOnly}, &page); err != nil {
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

// sendClusterCommand sends a change that goes through the Raft log, and returns the subscription
// name from the response.
func (s Subscriptions) sendClusterCommand(
	ctx context.Context, method, path string, query url.Values, body []byte,
) (name string, err error) {
	query.Set("raft-request-id", newRequestID())
	var result struct {
		Name             string
		RaftCommandIndex int64
	}
	err = s.doJSON(ctx, &call{method: method, path: path, query: query, body: body, effect: idempotent}, &result)
	s.store.observeRaftIndex(result.RaftCommandIndex)
	return result.Name, err
}

// doJSON sends c and decodes the response body, if there is one, into dst.
func (s Subscriptions) doJSON(ctx context.Context, c *call, dst any) error {
	resp, err := s.store.do(ctx, c)
	if e, ok := err.(*ServerError); ok && e.Status == http.StatusNotModified { //nolint:errorlint // only the response itself: an update that changes nothing
		return nil
	}
	if err != nil || dst == nil || len(resp.body) == 0 {
		return err
	}
	if err := json.Unmarshal(resp.body, dst); err != nil {
		return &AnswerError{resp.url, err}
	}
	return nil
}
