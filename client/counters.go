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

// Counters are whole numbers that belong to one document and that many may change at a time: increments add up, and never conflict.
type Counters struct {
	session *Session
	id      string
}

// Counters speaks of the counters of a document. It sends nothing.
func (s *Session) Counters(id string) Counters { return Counters{s, id} }

// countersCommand changes counters of one document.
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

// Increment notes that delta shall be added. A counter that is not there begins at 0.
func (c Counters) Increment(name string, delta int64) error {
	return c.later(counterOperation{"Increment", name, delta})
}

// Delete notes that a counter shall go. One that is not there is no error.
func (c Counters) Delete(name string) error { return c.later(counterOperation{"Delete", name, 0}) }

func (c Counters) later(op counterOperation) error {
	if last := lastAct[countersCommand](c.session, c.id); last != nil {
		last.Counters.Operations = append(last.Counters.Operations, op)
		return nil
	}
	return c.session.actLater(&act{id: c.id, body: &countersCommand{"Counters", c.id, counterOperations{c.id, []counterOperation{op}}}})
}

// IncrementNow adds delta at once, without SaveChanges, and returns the new value.
func (c Counters) IncrementNow(ctx context.Context, name string, delta int64) (int64, error) {
	if err := c.session.spend(); err != nil {
		return 0, err
	}
	increment := &act{id: c.id, body: &countersCommand{"Counters", c.id, counterOperations{c.id, []counterOperation{{"Increment", name, delta}}}}}
	one := command{json: mustJSON(increment.body), entity: c.session.entityOfAct(increment), act: increment}
	a, err := c.session.write(ctx, &call{method: http.MethodPost, path: "/bulk_docs", body: batchBody([]command{one}, nil), effect: once})
	if err != nil {
		return 0, err
	}
	var body struct{ Results []batchResult }
	if err := json.Unmarshal(a.body, &body); err != nil || len(body.Results) != 1 {
		return 0, &AnswerError{a.url, cmp.Or(err, errOneResult)}
	}
	values, err := counterValues(&answer{url: a.url, body: body.Results[0].CountersDetail})
	if err != nil {
		return 0, err
	}
	return values[strings.ToLower(name)], c.session.savedAct(one, body.Results[0])
}

var errOneResult = errors.New("one command must have one result")

// Get asks for the value of one counter; ok is false when it is not there.
func (c Counters) Get(ctx context.Context, name string) (value int64, ok bool, err error) {
	values, err := c.ask(ctx, name)
	value, ok = values[strings.ToLower(name)]
	return value, ok, err
}

// All asks for the values of all counters, by their names in lower case: names are the same in any case.
func (c Counters) All(ctx context.Context) (map[string]int64, error) { return c.ask(ctx) }

func (c Counters) ask(ctx context.Context, names ...string) (map[string]int64, error) {
	q := url.Values{"docId": {c.id}}
	if len(names) > 0 {
		q["counter"] = names
	}
	a, err := c.session.ask(ctx, &call{method: http.MethodGet, path: "/counters", query: q, effect: reads})
	if err != nil {
		return nil, err
	}
	return counterValues(a)
}

// counterValues reads an answer about counters; null stands where there is none.
func counterValues(a *answer) (map[string]int64, error) {
	var body struct {
		Counters []*struct {
			CounterName string
			TotalValue  int64
		}
	}
	if err := json.Unmarshal(a.body, &body); err != nil {
		return nil, &AnswerError{a.url, err}
	}
	values := make(map[string]int64, len(body.Counters))
	for _, c := range body.Counters {
		if c != nil {
			values[strings.ToLower(c.CounterName)] = c.TotalValue
		}
	}
	return values, nil
}
