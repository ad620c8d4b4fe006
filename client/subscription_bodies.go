package client

import (
	"time"

	"github.com/rookerydb/rookery/client/internal/wiretime"
)

// optionsBody holds the fields that definitionBody (a request) and stateBody (a response) share.
// Requests send every field, because an update leaves omitted fields unchanged.
type optionsBody struct {
	Query, MentorNode                            string
	PinToMentorNode, Disabled, Deletes, Delayed  bool
	OrderBy                                      string
	Retries                                      int
	VisibilityTimeout, RetryAfter, RetryAfterMax wiretime.Span
	// An empty webhookBody removes the webhook.
	Webhook *webhookBody `json:",omitempty"`
}

type webhookBody struct {
	URL                            string        `json:"Url,omitempty"`
	SecretName, PreviousSecretName string        `json:",omitempty"`
	MaxDocs                        int           `json:",omitempty"`
	Timeout                        wiretime.Span `json:",omitempty"`
}

type definitionBody struct {
	optionsBody

	Name, ChangeVector string `json:",omitempty"`
	CreateNew          bool   `json:",omitempty"`
}

func (s *Subscription) body() definitionBody {
	hook := &webhookBody{}
	if w := s.Webhook; w != nil {
		hook = &webhookBody{w.URL, w.SecretName, w.PreviousSecretName, w.MaxDocs, wiretime.Span(w.Timeout)}
	}
	return definitionBody{
		Name: s.Name, ChangeVector: s.From,
		Query: s.Query, MentorNode: s.MentorNode, PinToMentorNode: s.Pinned, Disabled: s.Disabled, Deletes: s.Deletes,
		Delayed: s.Delayed, OrderBy: s.OrderBy,
		Retries: s.Retries, VisibilityTimeout: wiretime.Span(s.VisibilityTimeout), RetryAfter: wiretime.Span(s.RetryAfter),
		RetryAfterMax: wiretime.Span(s.RetryAfterMax), Webhook: hook,
	}
}

type stateBody struct {
	optionsBody

	SubscriptionID                                          int64
	SubscriptionName, ChangeVectorForNextBatchStartingPoint string
	LastBatchAckTime, LastClientConnectionTime              time.Time
}

func (b *stateBody) state() SubscriptionState {
	def := Subscription{
		Name: b.SubscriptionName, Query: b.Query, MentorNode: b.MentorNode, Pinned: b.PinToMentorNode,
		Disabled: b.Disabled, Deletes: b.Deletes, Delayed: b.Delayed,
		OrderBy: b.OrderBy, Retries: b.Retries, VisibilityTimeout: time.Duration(b.VisibilityTimeout),
		RetryAfter: time.Duration(b.RetryAfter), RetryAfterMax: time.Duration(b.RetryAfterMax),
	}
	if w := b.Webhook; w != nil && w.URL != "" {
		def.Webhook = &Webhook{w.URL, w.SecretName, w.PreviousSecretName, w.MaxDocs, time.Duration(w.Timeout)}
	}
	return SubscriptionState{def, b.SubscriptionID, b.ChangeVectorForNextBatchStartingPoint, b.LastBatchAckTime, b.LastClientConnectionTime}
}
