package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// DeadLetter is a document whose delivery failed.
type DeadLetter struct {
	ID, ChangeVector  string // of the document
	State             string // Dead, or Retrying while it waits for NextTry
	Tries             int
	Error             string // of the last try
	FailedAt, NextTry time.Time
}

// DeadLetterQuery selects a page of dead letters.
type DeadLetterQuery struct {
	Retrying bool // list the documents that wait for a retry instead
	Start    int  // how many to skip
	PageSize int  // 0: the server's default
}

// DeadLetters returns a page of a subscription's dead letters, and the number of all.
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
	err = s.ask(ctx, &call{method: http.MethodGet, path: "/subscriptions/dead-letters", query: query, effect: reads}, &body)
	return body.Results, body.TotalResults, err
}

// Retry delivers the dead letters with these document IDs again, in their current state, and returns how many it found.
func (s Subscriptions) Retry(ctx context.Context, name string, ids ...string) (int64, error) {
	return s.changeDeadLetters(ctx, "retry", name, deadLetterChoice{IDs: ids})
}

// RetryAll is Retry of all dead letters.
func (s Subscriptions) RetryAll(ctx context.Context, name string) (int64, error) {
	return s.changeDeadLetters(ctx, "retry", name, deadLetterChoice{All: true})
}

// Discard removes the dead letters with these document IDs, and returns how many it found. The documents stay.
func (s Subscriptions) Discard(ctx context.Context, name string, ids ...string) (int64, error) {
	return s.changeDeadLetters(ctx, "discard", name, deadLetterChoice{IDs: ids})
}

// DiscardAll is Discard of all dead letters.
func (s Subscriptions) DiscardAll(ctx context.Context, name string) (int64, error) {
	return s.changeDeadLetters(ctx, "discard", name, deadLetterChoice{All: true})
}

type deadLetterChoice struct {
	IDs []string `json:"Ids,omitempty"`
	All bool     `json:",omitempty"`
}

func (s Subscriptions) changeDeadLetters(ctx context.Context, verb, name string, which deadLetterChoice) (int64, error) {
	if !which.All && len(which.IDs) == 0 {
		return 0, nil
	}
	var body struct{ Count int64 }
	c := &call{method: http.MethodPost, path: "/subscriptions/dead-letters/" + verb, query: url.Values{"name": {name}}, body: mustJSON(which), effect: repeatable}
	err := s.ask(ctx, c, &body)
	return body.Count, err
}
