package client

import (
	"encoding/json"
	"fmt"
	"regexp"
	"time"
)

// span is a duration that is encoded in JSON as a time span, such as "1.02:03:04.5".
type span time.Duration

// spanMax is the longest duration that the server supports. Longer durations saturate.
const spanMax = 36_500 * 24 * time.Hour

var spanPattern = regexp.MustCompile(`^(?:(\d+)\.)?(\d+):(\d+):(\d+(?:\.\d+)?)$`)

func (d span) MarshalJSON() ([]byte, error) {
	if d < 0 { // sent as is, so that the server rejects it
		return json.Marshal("-" + timeSpan(-time.Duration(d)))
	}
	return json.Marshal(timeSpan(time.Duration(d)))
}

func (d *span) UnmarshalJSON(text []byte) error {
	var s string
	if err := json.Unmarshal(text, &s); err != nil || s == "" {
		return err
	}
	m := spanPattern.FindStringSubmatch(s)
	if m == nil {
		return fmt.Errorf("%q is not a time span", s)
	}
	days, err := time.ParseDuration("0" + m[1] + "h")
	if err != nil {
		return err
	}
	rest, err := time.ParseDuration(m[2] + "h" + m[3] + "m" + m[4] + "s")
	*d = span(min(24*min(days, spanMax/24)+min(rest, spanMax), spanMax))
	return err
}

// optionsBody holds the fields that subscription requests and responses share. Requests send every
// field, because an update leaves omitted fields unchanged.
type optionsBody struct {
	Query, MentorNode                            string
	PinToMentorNode, Disabled, Deletes, Delayed  bool
	OrderBy                                      string
	Retries                                      int
	VisibilityTimeout, RetryAfter, RetryAfterMax span
	// an empty webhookBody removes the webhook
	Webhook *webhookBody `json:",omitempty"`
}

type webhookBody struct {
	URL                            string `json:"Url,omitempty"`
	SecretName, PreviousSecretName string `json:",omitempty"`
	MaxDocs                        int    `json:",omitempty"`
	Timeout                        span   `json:",omitempty"`
}

type definitionBody struct {
	optionsBody

	Name, ChangeVector string `json:",omitempty"`
	CreateNew          bool   `json:",omitempty"`
}

func (d *Subscription) body() definitionBody {
	hook := &webhookBody{}
	if w := d.Webhook; w != nil {
		hook = &webhookBody{w.URL, w.SecretName, w.PreviousSecretName, w.MaxDocs, span(w.Timeout)}
	}
	return definitionBody{Name: d.Name, ChangeVector: d.From, optionsBody: optionsBody{
		Query: d.Query, MentorNode: d.MentorNode, PinToMentorNode: d.Pinned, Disabled: d.Disabled, Deletes: d.Deletes,
		Delayed: d.Delayed, OrderBy: d.OrderBy,
		Retries: d.Retries, VisibilityTimeout: span(d.VisibilityTimeout), RetryAfter: span(d.RetryAfter),
		RetryAfterMax: span(d.RetryAfterMax), Webhook: hook,
	}}
}

type stateBody struct {
	optionsBody

	SubscriptionID                                          int64
	SubscriptionName, ChangeVectorForNextBatchStartingPoint string
	LastBatchAckTime, LastClientConnectionTime              time.Time
}

func (b *stateBody) state() SubscriptionState {
	d := Subscription{
		Name: b.SubscriptionName, Query: b.Query, MentorNode: b.MentorNode, Pinned: b.PinToMentorNode,
		Disabled: b.Disabled, Deletes: b.Deletes, Delayed: b.Delayed,
		OrderBy: b.OrderBy, Retries: b.Retries, VisibilityTimeout: time.Duration(b.VisibilityTimeout),
		RetryAfter: time.Duration(b.RetryAfter), RetryAfterMax: time.Duration(b.RetryAfterMax),
	}
	if w := b.Webhook; w != nil && w.URL != "" {
		d.Webhook = &Webhook{w.URL, w.SecretName, w.PreviousSecretName, w.MaxDocs, time.Duration(w.Timeout)}
	}
	return SubscriptionState{d, b.SubscriptionID, b.ChangeVectorForNextBatchStartingPoint, b.LastBatchAckTime, b.LastClientConnectionTime}
}
