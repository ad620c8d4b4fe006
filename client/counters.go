package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
)

// Counters provides access to the counters of one document. A counter is a named integer that many
// clients can update concurrently: increments are summed, and never conflict.
type Counters struct {
	session *Session
	id      string
}

// Counters returns a handle for the counters of the document with the given ID. It does not contact
// the server.
func (s *Session) Counters(id string) Counters { return Counters{s, id} }

// countersCommand is a batch command that changes the counters of one document.
type countersCommand struct {
	Type     string
	ID       string `json:"Id"`
	Counters counterOperations
}

type counterOperations struct {
	DocumentID string `json:"DocumentId"`
	Operations []counterOperation
}

type counterOperation struct {
	Type        string // Increment or Delete
	CounterName string
	Delta       int64
}

// Increment queues a command that adds delta to the named counter on the next
// [Session.SaveChanges]. A counter that does not exist starts at 0.
func (c Counters) Increment(name string, delta int64) error {
	return c.enqueue(counterOperation{"Increment", name, delta})
}

// Delete queues the deletion of the named counter for the next [Session.SaveChanges]. It is not an
// error if the counter does not exist.
func (c Counters) Delete(name string) error { return c.enqueue(counterOperation{"Delete", name, 0}) }

func (c Counters) enqueue(op counterOperation) error {
	if last := lastDeferred[countersCommand](c.session, c.id); last != nil {
		last.Counters.Operations = append(last.Counters.Operations, op)
		return nil
	}
	return c.session.deferCommand(&deferredCommand{
		id: c.id, body: &countersCommand{"Counters", c.id, counterOperations{c.id, []counterOperation{op}}},
	})
}

// IncrementNow adds delta to the named counter immediately, without waiting for SaveChanges, and
// returns the new value.
func (c Counters) IncrementNow(ctx context.Context, name string, delta int64) (int64, error) {
	if err := c.session.countRequest(); err != nil {
		return 0, err
	}
	increment := &deferredCommand{
		id: c.id, body: &countersCommand{"Counters", c.id, counterOperations{c.id, []counterOperation{{"Increment", name, delta}}}},
	}
	cmd := command{json: mustJSON(increment.body), entity: c.session.deferredEntity(increment), deferred: increment}
	resp, err := c.session.write(ctx, &call{
		method: http.MethodPost, path: "/bulk_docs", body: batchBody([]command{cmd}, nil), effect: nonIdempotent,
	})
	if err != nil {
		return 0, err
	}
	var body struct{ Results []batchResult }
	if err := json.Unmarshal(resp.body, &body); err != nil || len(body.Results) != 1 {
		return 0, &AnswerError{resp.url, cmp.Or(err, errNotOneResult)}
	}
	values, err := decodeCounterValues(&response{url: resp.url, body: body.Results[0].CountersDetail})
	if err != nil {
		return 0, err
	}
	return values[strings.ToLower(name)], c.session.applyDeferredResult(cmd, body.Results[0])
}

var errNotOneResult = errors.New("expected one result for one command")

// Get fetches the value of the named counter from the server. If the counter does not exist, ok is
// false.
func (c Counters) Get(ctx context.Context, name string) (value int64, ok bool, err error) {
	values, err := c.fetch(ctx, name)
	value, ok = values[strings.ToLower(name)]
	return value, ok, err
}

// All fetches the values of all counters of the document. Counter names are case-insensitive, and
// the keys of the map are in lower case.
func (c Counters) All(ctx context.Context) (map[string]int64, error) { return c.fetch(ctx) }

func (c Counters) fetch(ctx context.Context, names ...string) (map[string]int64, error) {
	q := url.Values{"docId": {c.id}}
	if len(names) > 0 {
		q["counter"] = names
	}
	resp, err := c.session.readExtension(ctx, &call{method: http.MethodGet, path: "/counters", query: q, effect: readOnly})
	if err != nil {
		return nil, err
	}
	return decodeCounterValues(resp)
}

// decodeCounterValues decodes a response that lists counters. The list contains null for a counter
// that does not exist.
func decodeCounterValues(resp *response) (map[string]int64, error) {
	var body struct {
		Counters []*struct {
			CounterName string
			TotalValue  int64
		}
	}
	if err := json.Unmarshal(resp.body, &body); err != nil {
		return nil, &AnswerError{resp.url, err}
	}
	values := make(map[string]int64, len(body.Counters))
	for _, c := range body.Counters {
		if c != nil {
			values[strings.ToLower(c.CounterName)] = c.TotalValue
		}
	}
	return values, nil
}
