package taskapi

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
)

// subscriptionState is the JSON form of a subscription in responses and exports.
// ChangeVectorForNextBatchStartingPoint is its position, MentorNode its preferred node, NodeTag its
// owner, and RaftCommandIndex the log index of the last change of its definition. The fields from
// Deletes on are its options; see state.SubscriptionOptions.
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
	Archived                                     string `json:"ArchivedDataProcessingBehavior,omitempty"`
}

// webhookState is the JSON form of a state.Webhook, the URL to which a subscription posts its
// batches. SecretName names the secret with which the requests are signed, and PreviousSecretName
// names the old secret while it is being replaced. MaxDocs limits the documents in a batch.
type webhookState struct {
	URL                            string `json:"Url"`
	SecretName, PreviousSecretName *string
	MaxDocs                        int
	Timeout                        *string
}

// newSubscriptionState returns the JSON form of s. It redacts the webhook URL unless the caller is
// a database administrator.
func newSubscriptionState(r *web.Request, s subscriptions.Subscription) subscriptionState {
	task, progress := s.Status.Task, s.Status.Progress
	result := subscriptionState{
		SubscriptionID: s.PublicID(), SubscriptionName: s.Name, Query: s.Query,
		ChangeVectorForNextBatchStartingPoint: web.NilIfEmpty(s.Status.DisplayPosition()),
		MentorNode:                            web.NilIfEmpty(task.Mentor), NodeTag: web.NilIfEmpty(s.Status.Owner.Tag),
		PinToMentorNode: task.Pinned, Disabled: task.Paused,
		LastBatchAckTime: formatClientTime(progress.At), LastClientConnectionTime: formatClientTime(progress.ConnectedAt), RaftCommandIndex: s.Etag,
		Deletes: s.Deletes, Delayed: s.Delayed, OrderBy: web.NilIfEmpty(s.OrderBy), Retries: s.Retries,
		VisibilityTimeout: formatClientSpan(s.VisibilityTimeout), RetryAfter: formatClientSpan(s.RetryAfter),
		RetryAfterMax: formatClientSpan(s.RetryAfterMax), Archived: s.Archived,
	}
	if w := s.Webhook; w != nil {
		result.Webhook = &webhookState{
			URL: w.URL, SecretName: web.NilIfEmpty(w.SecretName),
			PreviousSecretName: web.NilIfEmpty(w.PreviousSecretName), MaxDocs: w.MaxDocs,
			Timeout: formatClientSpan(w.Timeout),
		}
		if !r.Caller.May(access.AdminDatabase, r.DBName) {
			result.Webhook.URL = web.WebhookOrigin(w.URL) + redactedPath
		}
	}
	return result
}

// redactedPath replaces the path and query of a webhook URL, which often contain a credential.
const redactedPath = "/***"

// formatClientTime formats a time in the only format that all official clients can parse. It
// returns nil for the zero time.
func formatClientTime(at time.Time) *string {
	if at.IsZero() {
		return nil
	}
	return new(at.UTC().Format("2006-01-02T15:04:05.0000000Z"))
}

// formatClientSpan formats a duration as [d.]hh:mm:ss[.fffffff]. It returns nil for 0.
func formatClientSpan(d time.Duration) *string {
	if d == 0 {
		return nil
	}
	return new(timespan.Format(d))
}

// propertyReader reads the properties of a JSON object into existing variables. A property that is
// absent or null leaves its variable unchanged. The first error is kept in err, and later reads do
// nothing.
type propertyReader struct {
	object jsondoc.Value
	prefix string // prepended to property names in errors
	err    error
}

// lookup returns a property, and reports whether it is present and not null. It returns false after
// an error.
func (props *propertyReader) lookup(name string) (jsondoc.Value, bool) {
	v, ok := props.object.Field(name)
	return v, ok && !v.IsNull() && props.err == nil
}

// expect records an error for the property unless ok is true, and returns ok. want describes the
// expected value.
func (props *propertyReader) expect(ok bool, name string, v jsondoc.Value, want string) bool {
	if !ok {
		props.err = web.FieldError(props.prefix+name, v, want)
	}
	return ok
}

func (props *propertyReader) readString(name string, dst *string) (present bool) {
	v, present := props.lookup(name)
	if present && props.expect(v.Kind() == jsondoc.String, name, v, "a string or null") {
		*dst = v.Str()
	}
	return present
}

func (props *propertyReader) readBool(name string, dst *bool) (present bool) {
	v, present := props.lookup(name)
	if value, ok := v.Bool(); present && props.expect(ok, name, v, "true or false") {
		*dst = value
	}
	return present
}

func (props *propertyReader) readInt(name string, dst *int) {
	v, present := props.lookup(name)
	if n, ok := v.Int64(); present && props.expect(ok && n >= 0, name, v, "a non-negative integer") {
		*dst = int(min(n, web.MaxInt))
	}
}

func (props *propertyReader) readDuration(name string, dst *time.Duration) {
	v, present := props.lookup(name)
	if !present {
		return
	}
	span, ok := web.ParseOptionalSpan(v.Str())
	if props.expect(v.Kind() == jsondoc.String && ok, name, v, "a time span such as 00:00:30") {
		*dst = span.Round(time.Microsecond)
	}
}

// mergeSubscription returns def with the query and the options that body sets. The other fields are
// unchanged.
func mergeSubscription(body jsondoc.Value, def state.Subscription) (state.Subscription, error) {
	props := propertyReader{object: body}
	props.readString("Query", &def.Query)
	props.readBool("Deletes", &def.Deletes)
	props.readBool("Delayed", &def.Delayed)
	props.readString("OrderBy", &def.OrderBy)
	props.readInt("Retries", &def.Retries)
	props.readDuration("VisibilityTimeout", &def.VisibilityTimeout)
	props.readDuration("RetryAfter", &def.RetryAfter)
	props.readDuration("RetryAfterMax", &def.RetryAfterMax)
	if props.readString("ArchivedDataProcessingBehavior", &def.Archived) {
		behavior := docstore.ArchivedBehavior(def.Archived)
		def.Archived = string(behavior.OmitDefault())
		props.err = cmp.Or(props.err, behavior.Check())
	}
	if v, present := props.lookup("Webhook"); present {
		def.Webhook, props.err = readWebhook(v)
	}
	return def, props.err
}

// readWebhook reads a webhook definition, which replaces the old webhook as a whole instead of
// being merged with it. It returns nil for an empty object, which removes the webhook.
func readWebhook(v jsondoc.Value) (*state.Webhook, error) {
	if v.Kind() != jsondoc.Object { // a string is probably the URL, which errors must not quote
		return nil, &state.InvalidCommandError{Field: "Webhook", Reason: `is not an object such as {"Url": "https://example.com/hook"}`}
	}
	var w state.Webhook
	props, fieldCount := propertyReader{object: v, prefix: "Webhook."}, 0
	props.readString("Url", &w.URL)
	props.readString("SecretName", &w.SecretName)
	props.readString("PreviousSecretName", &w.PreviousSecretName)
	props.readInt("MaxDocs", &w.MaxDocs)
	props.readDuration("Timeout", &w.Timeout)
	for range v.Fields() {
		fieldCount++
	}
	switch {
	case props.err != nil || fieldCount == 0:
		return nil, props.err
	case strings.HasSuffix(w.URL, redactedPath):
		return nil, &state.InvalidCommandError{
			Field: "Webhook.Url", Reason: "has *** instead of its path: only database administrators see and export the whole address",
		}
	}
	return &w, nil
}

// parseSubscriptionChange parses the body of a request that creates or updates a subscription. The
// property ChangeVector is the position from which to deliver; the value "DoNotChange" has the same
// effect as omitting it.
func parseSubscriptionChange(r *web.Request, body jsondoc.Value) (subscriptions.Change, error) {
	change := subscriptions.Change{Define: func(old state.Subscription) (state.Subscription, error) {
		def, err := mergeSubscription(body, old)
		if err == nil {
			err = checkWebhookPermission(r, old, def)
		}
		return def, err
	}}
	var from, mentor string
	var disabled, pinned bool
	props := propertyReader{object: body}
	props.readString("Name", &change.Name)
	if props.readString("ChangeVector", &from) && from != "DoNotChange" {
		change.From = &from
	}
	if props.readString("MentorNode", &mentor) {
		change.Mentor = new(unicode15.ToUpper(mentor))
	}
	if props.readBool("Disabled", &disabled) {
		change.Disabled = &disabled
	}
	if props.readBool("PinToMentorNode", &pinned) {
		change.Pinned = &pinned
	}
	if v, present := props.lookup("Id"); present {
		id, ok := v.Int64()
		props.expect(ok && id >= 0, "Id", v, "the SubscriptionId of a subscription")
		change.ID = uint64(max(0, id))
	}
	return change, props.err
}

// checkWebhookPermission returns an error if any of the definitions has a webhook and the caller is
// not a database administrator. A webhook makes the server sign documents and send them to an
// arbitrary address.
func checkWebhookPermission(r *web.Request, definitions ...state.Subscription) error {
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
