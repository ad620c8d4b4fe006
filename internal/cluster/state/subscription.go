package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// SubscriptionKind is the Kind of the task that serves a subscription.
const SubscriptionKind = "Subscription"

// Subscription defines a feed of documents. It is not part of the record that clients put. The
// corresponding Task records whether it is disabled, its preferred node, and its position.
type Subscription struct {
	ID    uint64 // the log index of its creation; unchanged by updates
	Etag  uint64 // the log index of the last change of the definition
	Name  string
	Query string // as it was given
	// Alias, if not 0, replaces ID in the API. A client may choose and reuse it, whereas ID keys
	// stored data such as dead letters and is never reused. It is unchanged by updates.
	Alias uint64 `json:",omitempty"`
	SubscriptionOptions
}

// SubscriptionOptions holds the options that make a subscription work like a queue; see
// docs/reference/subscriptions.md. The zero value turns an option off, except that RetryAfter and
// RetryAfterMax have defaults (see Backoff).
type SubscriptionOptions struct {
	// Deletes makes the subscription also deliver the deletions of documents.
	Deletes bool `json:",omitempty"`
	// OrderBy is the path of a document field, such as ShipTo.City. Documents with the same value
	// in that field (their ordering key) go to one worker at a time, in the order of their last
	// change.
	OrderBy string `json:",omitempty"`
	// VisibilityTimeout is how long a batch may stay unacknowledged before it is delivered again.
	VisibilityTimeout time.Duration `json:",omitempty"`
	// Retries is the number of failed deliveries after which a document becomes a dead letter: it
	// is recorded as failed, and is no longer retried automatically.
	Retries       int           `json:",omitempty"`
	RetryAfter    time.Duration `json:",omitempty"` // the delay before the first retry; see Backoff
	RetryAfterMax time.Duration `json:",omitempty"`
	Delayed       bool          `json:",omitempty"` // hold a document back until the time in its @refresh metadata
	Archived      string        `json:",omitempty"` // IncludeArchived or ArchivedOnly; "" skips archived documents
	Webhook       *Webhook      `json:",omitempty"`
}

// Webhook is a URL to which a subscription's batches are posted, by the node that owns its task.
// SecretName names the secret with which the requests are signed; without it they are unsigned.
// While that secret is being rotated, PreviousSecretName names the old one, and each request has
// both signatures.
type Webhook struct {
	URL                string
	SecretName         string        `json:",omitempty"`
	PreviousSecretName string        `json:",omitempty"`
	MaxDocs            int           `json:",omitempty"` // documents per batch; 0 means the default
	Timeout            time.Duration `json:",omitempty"` // 0 means the default
}

// Task returns the name of the subscription's task.
func (s Subscription) Task() TaskName { return TaskName{Kind: SubscriptionKind, Name: s.Name} }

// PublicID returns the ID by which clients refer to the subscription.
func (s Subscription) PublicID() uint64 { return cmp.Or(s.Alias, s.ID) }

// SameDefinition reports whether two subscriptions are equal, apart from their IDs and Etag.
func (s Subscription) SameDefinition(other Subscription) bool {
	if s.Webhook != nil && other.Webhook != nil && *s.Webhook == *other.Webhook {
		other.Webhook = s.Webhook
	}
	other.ID, other.Alias, other.Etag = s.ID, s.Alias, s.Etag
	return s == other
}

// Backoff returns the first and the longest delay before a retry, with defaults for the options
// that are not set. A default is adjusted so that first never exceeds longest.
func (o SubscriptionOptions) Backoff() (first, longest time.Duration) {
	first, longest = cmp.Or(o.RetryAfter, retryAfterDefault), cmp.Or(o.RetryAfterMax, retryAfterMaxDefault)
	if o.RetryAfterMax == 0 {
		return first, max(first, longest)
	}
	return min(first, longest), longest
}

// Subscription returns the subscription with the given name, ignoring case.
func (d *Database) Subscription(name string) (Subscription, bool) {
	if i, ok := d.findSubscription(name); ok {
		return d.Subscriptions[i], true
	}
	return Subscription{}, false
}

// SubscriptionByID returns the subscription with the given ID. It does a linear search.
func (d *Database) SubscriptionByID(id uint64) (Subscription, bool) {
	for i := range d.Subscriptions {
		if d.Subscriptions[i].ID == id {
			return d.Subscriptions[i], true
		}
	}
	return Subscription{}, false
}

// SubscriptionByPublicID is like SubscriptionByID, but takes the ID that clients use.
func (d *Database) SubscriptionByPublicID(id uint64) (Subscription, bool) {
	for i := range d.Subscriptions {
		if d.Subscriptions[i].PublicID() == id {
			return d.Subscriptions[i], true
		}
	}
	return Subscription{}, false
}

func (d *Database) findSubscription(name string) (int, bool) {
	return slices.BinarySearchFunc(d.Subscriptions, name, func(s Subscription, name string) int { return compareKeys(s.Name, name) })
}

// compareKeys compares Key(a) with Key(b) without allocating.
func compareKeys(a, b string) int {
	for a != "" && b != "" {
		x, n := utf8.DecodeRuneInString(a)
		y, m := utf8.DecodeRuneInString(b)
		if c := cmp.Compare(unicode15.ToLowerRune(x), unicode15.ToLowerRune(y)); c != 0 {
			return c
		}
		a, b = a[n:], b[m:]
	}
	return cmp.Compare(len(a), len(b))
}

// Check returns an *InvalidCommandError if the definition is invalid, for example because it
// exceeds a limit or has an empty query. It does not parse the query, and it accepts an empty name.
func (s Subscription) Check() error {
	err := cmp.Or(
		checkString("Name", s.Name, subscriptionNameBytesMax),
		checkString("Query", s.Query, subscriptionQueryBytesMax),
		checkString("OrderBy", s.OrderBy, orderByBytesMax),
		checkDuration("VisibilityTimeout", s.VisibilityTimeout, visibilityTimeoutMin, visibilityTimeoutMax),
		checkCount("Retries", s.Retries, retriesMax),
		checkDuration("RetryAfter", s.RetryAfter, time.Millisecond, retryAfterMax),
		checkDuration("RetryAfterMax", s.RetryAfterMax, max(time.Millisecond, s.RetryAfter), retryAfterMax),
		s.Webhook.check(),
	)
	switch {
	case err != nil:
		return err
	case strings.ContainsFunc(s.Name, unicode.IsControl):
		return &InvalidCommandError{Field: "Name", Reason: "contains a control character"}
	case strings.TrimSpace(s.Query) == "":
		return &InvalidCommandError{Field: "Query", Reason: "is empty: give one such as \"from Orders\""}
	}
	return nil
}

func (w *Webhook) check() error {
	switch {
	case w == nil:
		return nil
	case w.URL == "":
		return &InvalidCommandError{Field: "Webhook.Url", Reason: "is empty"}
	case w.SecretName == "" && w.PreviousSecretName != "":
		return &InvalidCommandError{Field: "Webhook.PreviousSecretName", Reason: "needs a SecretName"}
	}
	return cmp.Or(
		checkString("Webhook.Url", w.URL, urlBytesMax),
		checkString("Webhook.SecretName", w.SecretName, subscriptionNameBytesMax),
		checkString("Webhook.PreviousSecretName", w.PreviousSecretName, subscriptionNameBytesMax),
		checkCount("Webhook.MaxDocs", w.MaxDocs, webhookDocsMax),
		checkDuration("Webhook.Timeout", w.Timeout, time.Millisecond, webhookTimeoutMax),
	)
}

func checkString(field, text string, bytesMax int) error {
	switch {
	case len(text) > bytesMax:
		return &InvalidCommandError{Field: field, Reason: fmt.Sprintf("has %d bytes, and the limit is %d", len(text), bytesMax)}
	case !utf8.ValidString(text):
		return &InvalidCommandError{Field: field, Reason: "is not valid UTF-8"}
	}
	return nil
}

func checkCount(field string, n, limit int) error {
	if n < 0 || n > limit {
		return &InvalidCommandError{Field: field, Reason: fmt.Sprintf("is %d, and must be between 0 and %d", n, limit)}
	}
	return nil
}

// checkDuration returns an *InvalidCommandError for field unless d is between lo and hi, or is 0,
// which means that the option is not set.
func checkDuration(field string, d, lo, hi time.Duration) error {
	if d != 0 && (d < lo || d > hi) {
		return &InvalidCommandError{Field: field, Reason: fmt.Sprintf("is %v, and must be between %v and %v", d, lo, hi)}
	}
	return nil
}
