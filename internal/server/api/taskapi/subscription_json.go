package taskapi

import (
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
)

// subscriptionState is the JSON form of a subscription in responses and exports.
type subscriptionState struct {
	SubscriptionID                        uint64 `json:"SubscriptionId"`
	SubscriptionName, Query               string
	ChangeVectorForNextBatchStartingPoint *string
	MentorNode, NodeTag                   *string
	PinToMentorNode, Disabled             bool
	LastBatchAckTime                      *string
	LastClientConnectionTime              *string
	RaftCommandIndex                      uint64

	Deletes, Delayed                             bool
	OrderBy                                      *string
	Retries                                      int
	VisibilityTimeout, RetryAfter, RetryAfterMax *string
	Webhook                                      *webhookState
}

type webhookState struct {
	URL                            string `json:"Url"`
	SecretName, PreviousSecretName *string
	MaxDocs                        int
	Timeout                        *string
}

// newSubscriptionState returns the JSON form of s. It redacts the webhook URL unless the caller is
// a database administrator.
func stateOf(r *web.Request, s subscriptions.Subscription) subscriptionState {
	t, p := s.Status.Task, s.Status.Progress
	told := subscriptionState{
		SubscriptionID: s.ID, SubscriptionName: s.Name, Query: s.Query, ChangeVectorForNextBatchStartingPoint: web.NilIfEmpty(s.Status.ShownPosition()),
		MentorNode: web.NilIfEmpty(t.Mentor), NodeTag: web.NilIfEmpty(s.Status.Owner.Tag), PinToMentorNode: t.Pinned, Disabled: t.Paused,
		LastBatchAckTime: clientTime(p.At), LastClientConnectionTime: clientTime(p.ConnectedAt), RaftCommandIndex: s.Etag,
		Deletes: s.Deletes, Delayed: s.Delayed, OrderBy: web.NilIfEmpty(s.OrderBy), Retries: s.Retries,
		VisibilityTimeout: clientSpan(s.VisibilityTimeout), RetryAfter: clientSpan(s.RetryAfter), RetryAfterMax: clientSpan(s.RetryAfterMax),
	}
	if w := s.Webhook; w != nil {
		told.Webhook = &webhookState{URL: w.URL, SecretName: web.NilIfEmpty(w.SecretName), PreviousSecretName: web.NilIfEmpty(w.PreviousSecretName), MaxDocs: w.MaxDocs, Timeout: clientSpan(w.Timeout)}
		if !r.Caller.May(access.AdminDatabase, r.DBName) {
			told.Webhook.URL = web.OriginOfWebhook(w.URL) + hiddenPath
		}
	}
	return told
}

// redactedPath replaces the path and query of a webhook URL, which often contain a credential.
const hiddenPath = "/***"

// clientTime formats a time in the one format that all official clients can parse. It returns nil
// for the zero time.
func clientTime(at time.Time) *string {
	if at.IsZero() {
		return nil
	}
	return new(at.UTC().Format("2006-01-02T15:04:05.0000000Z"))
}

// clientSpan formats a duration as [d.]hh:mm:ss[.fffffff]. It returns nil for 0.
func clientSpan(d time.Duration) *string {
	if d == 0 {
		return nil
	}
	return new(timespan.Format(d))
}

// propertyReader reads the properties of a JSON object into existing variables. A property that is
// absent or null leaves its variable unchanged. The first error is kept in err, and later reads do
// nothing.
type givenMembers struct {
	object jsondoc.Value
	prefix string // prepended to property names in errors
	err    error
}

// lookup returns a property, and reports whether it is present and not null. It returns false after
// an error.
func (m *givenMembers) find(name string) (jsondoc.Value, bool) {
	v, ok := m.object.Field(name)
	return v, ok && !v.IsNull() && m.err == nil
}

func (m *givenMembers) check(ok bool, name string, v jsondoc.Value, want string) bool {
	if !ok {
		m.err = web.FieldError(m.prefix+name, v, want)
	}
	return ok
}

func (m *givenMembers) text(name string, into *string) (given bool) {
	v, given := m.find(name)
	if given && m.check(v.Kind() == jsondoc.String, name, v, "a string or null") {
		*into = v.Str()
	}
	return given
}

func (m *givenMembers) flag(name string, into *bool) (given bool) {
	v, given := m.find(name)
	if value, ok := v.Bool(); given && m.check(ok, name, v, "true or false") {
		*into = value
	}
	return given
}

func (m *givenMembers) count(name string, into *int) {
	v, given := m.find(name)
	if n, ok := v.Int64(); given && m.check(ok && n >= 0, name, v, "a non-negative integer") {
		*into = int(min(n, web.MaxInt))
	}
}

func (m *givenMembers) span(name string, into *time.Duration) {
	v, given := m.find(name)
	if !given {
		return
	}
	span, ok := web.ParseOptionalSpan(v.Str())
	if m.check(v.Kind() == jsondoc.String && ok, name, v, "a time span such as 00:00:30") {
		*into = span.Round(time.Microsecond)
	}
}

// mergeSubscription returns def with the query and the options that body sets. The other fields are
// unchanged.
func defineSubscription(body jsondoc.Value, def state.Subscription) (state.Subscription, error) {
	m := givenMembers{object: body}
	m.text("Query", &def.Query)
	m.flag("Deletes", &def.Deletes)
	m.flag("Delayed", &def.Delayed)
	m.text("OrderBy", &def.OrderBy)
	m.count("Retries", &def.Retries)
	m.span("VisibilityTimeout", &def.VisibilityTimeout)
	m.span("RetryAfter", &def.RetryAfter)
	m.span("RetryAfterMax", &def.RetryAfterMax)
	if v, given := m.find("Webhook"); given {
		def.Webhook, m.err = readWebhook(v)
	}
	return def, m.err
}

// readWebhook reads a complete webhook definition. It returns nil for an empty object.
func readWebhook(v jsondoc.Value) (*state.Webhook, error) {
	if v.Kind() != jsondoc.Object { // a string is probably the URL, which errors must not quote
		return nil, &state.InvalidCommandError{Field: "Webhook", Why: `is not an object such as {"Url": "https://example.com/hook"}`}
	}
	var w state.Webhook
	m, members := givenMembers{object: v, prefix: "Webhook."}, 0
	m.text("Url", &w.URL)
	m.text("SecretName", &w.SecretName)
	m.text("PreviousSecretName", &w.PreviousSecretName)
	m.count("MaxDocs", &w.MaxDocs)
	m.span("Timeout", &w.Timeout)
	for range v.Fields() {
		members++
	}
	switch {
	case m.err != nil || members == 0:
		return nil, m.err
	case strings.HasSuffix(w.URL, hiddenPath):
		return nil, &state.InvalidCommandError{Field: "Webhook.Url", Why: "has *** in the place of its path: only database administrators see and export the whole address"}
	}
	return &w, nil
}

// parseSubscriptionChange parses the body of a request that creates or updates a subscription.
func subscriptionChange(r *web.Request, body jsondoc.Value) (subscriptions.Change, error) {
	c := subscriptions.Change{Define: func(old state.Subscription) (state.Subscription, error) {
		def, err := defineSubscription(body, old)
		if err == nil {
			err = mayChange(r, old, def)
		}
		return def, err
	}}
	var from, mentor string
	var disabled, pinned bool
	m := givenMembers{object: body}
	m.text("Name", &c.Name)
	if m.text("ChangeVector", &from) && from != "DoNotChange" {
		c.From = &from
	}
	if m.text("MentorNode", &mentor) {
		c.Mentor = new(strings.ToUpper(mentor))
	}
	if m.flag("Disabled", &disabled) {
		c.Disabled = &disabled
	}
	if m.flag("PinToMentorNode", &pinned) {
		c.Pinned = &pinned
	}
	if v, given := m.find("Id"); given {
		id, ok := v.Int64()
		m.check(ok && id >= 0, "Id", v, "the SubscriptionId of a subscription")
		c.ID = uint64(max(0, id))
	}
	return c, m.err
}

// checkWebhookPermission returns an error if any of the definitions has a webhook and the caller is
// not a database administrator. A webhook makes the server sign documents and send them to an
// arbitrary address.
func mayChange(r *web.Request, definitions ...state.Subscription) error {
	for _, def := range definitions {
		if def.Webhook == nil {
			continue
		}
		if err := r.Caller.Check(access.AdminDatabase, r.DBName); err != nil {
			return fmt.Errorf("only database administrators can change a subscription with a webhook: %w", err)
		}
	}
	return nil
}
