package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// A DeadLetter records a document that a subscription has failed to deliver; see [Item.Fail].
type DeadLetter struct {
	ID, ChangeVector  string // ID and change vector of the document
	State             string // "Dead", or "Retrying" while waiting for NextTry
	Tries             int
	Error             string // error of the last attempt
	FailedAt, NextTry time.Time
}

// A DeadLetterQuery selects a page of dead letters.
type DeadLetterQuery struct {
	Retrying bool // list documents awaiting a retry instead of dead letters
	Start    int  // number of results to skip
	PageSize int  // 0 means the server's default
}

// DeadLetters returns one page of the dead letters of the named subscription, and their total
// number.
func (s Subscriptions) DeadLetters(ctx context.Context, name string, q DeadLetterQuery) (page []DeadLetter, total int64, err error) {
	query := url.Values{"name": {name}, "state": {"Dead"}, "start": {strconv.Itoa(q.Start)}}
	if q.Retrying {
		query.Set("state", "Retrying")
	}
	if q.PageSize > 0 {
		query.Set("pageSize", strconv.Itoa(q.PageSize))
	}
	var body struct {
		TotalResults int64
		Results      []DeadLetter
	}
	err = s.doJSON(ctx, &call{method: http.MethodGet, path: "/subscriptions/dead-letters", query: query, effect: readOnly}, &body)
	return body.Results, body.TotalResults, err
}

// Retry redelivers the dead letters with the given document IDs, using the current version of each
// document. It returns the number of dead letters found.
func (s Subscriptions) Retry(ctx context.Context, name string, ids ...string) (int64, error) {
	return s.changeDeadLetters(ctx, "retry", name, deadLetterSelection{IDs: ids})
}

// RetryAll is like [Subscriptions.Retry] but redelivers all dead letters of the subscription.
func (s Subscriptions) RetryAll(ctx context.Context, name string) (int64, error) {
	return s.changeDeadLetters(ctx, "retry", name, deadLetterSelection{All: true})
}

// Discard removes the dead letters with the given document IDs, and returns the number found. The
// documents themselves are not deleted.
func (s Subscriptions) Discard(ctx context.Context, name string, ids ...string) (int64, error) {
	return s.changeDeadLetters(ctx, "discard", name, deadLetterSelection{IDs: ids})
}

// DiscardAll is like [Subscriptions.Discard] but removes all dead letters of the subscription.
func (s Subscriptions) DiscardAll(ctx context.Context, name string) (int64, error) {
	return s.changeDeadLetters(ctx, "discard", name, deadLetterSelection{All: true})
}

type deadLetterSelection struct {
	IDs []string `json:"Ids,omitempty"`
	All bool     `json:",omitempty"`
}

func (s Subscriptions) changeDeadLetters(ctx context.Context, verb, name string, selection deadLetterSelection) (int64, error) {
	if !selection.All && len(selection.IDs) == 0 {
		return 0, nil
	}
	var body struct{ Count int64 }
	c := &call{
		method: http.MethodPost, path: "/subscriptions/dead-letters/" + verb, query: url.Values{"name": {name}},
		body: mustJSON(selection), effect: idempotent,
	}
	err := s.doJSON(ctx, c, &body)
	return body.Count, err
}
