package client

import (
	"context"
	"encoding/json"
	"net/url"
	"strings"
	"sync"
	"time"
)

// Batch is what the handler of Consume gets. Its methods are safe for concurrent use, and so is failing different items.
type Batch[T any] struct {
	Items []*Item[T] // at least one, oldest first
	Node  string     // tag of the node that sent it

	raw      *rawBatch
	from     *connection
	includes func() (map[string]json.RawMessage, error) // by idKey; null: known to be missing
	counters func() (map[string][]*counterInclude, error)
	series   func() (map[string]map[string][]seriesInclude, error)
}

type counterInclude struct {
	CounterName string
	TotalValue  int64
}

type seriesInclude struct{ Entries []seriesEntry }

func newBatch[T any](from *connection, raw *rawBatch) *Batch[T] {
	return &Batch[T]{
		Items: decodeItems[T](from.store, raw.items), Node: from.node.tag, raw: raw, from: from,
		includes: byDocument[json.RawMessage](from, raw.includes),
		counters: byDocument[[]*counterInclude](from, raw.counters),
		series:   byDocument[map[string][]seriesInclude](from, raw.series),
	}
}

// byDocument decodes an object whose names are document IDs, when it is first needed.
func byDocument[V any](from *connection, text []byte) func() (map[string]V, error) {
	return sync.OnceValues(func() (map[string]V, error) {
		if text == nil {
			return nil, nil
		}
		var byID map[string]V
		if err := json.Unmarshal(text, &byID); err != nil {
			return nil, &AnswerError{from.url, err}
		}
		byKey := make(map[string]V, len(byID))
		for id, value := range byID {
			byKey[idKey(id)] = value
		}
		return byKey, nil
	})
}

// Session opens a session on the batch's node. It tracks the Doc of each item in the version that was delivered, so SaveChanges fails with a *ConcurrencyError
// if you change or delete one that has changed since. Loading an item or an included document needs no request. Projections and revisions are not tracked.
func (b *Batch[T]) Session() (*Session, error) { return b.SessionWith(SessionOptions{}, b.Items...) }

// SessionWith is Session with options, which tracks only the given items: use it for one transaction per item.
func (b *Batch[T]) SessionWith(o SessionOptions, items ...*Item[T]) (*Session, error) {
	includes, err := b.includes()
	if err != nil {
		return nil, err
	}
	s := b.from.store.SessionWith(o)
	s.home, s.held = b.from.node.url, heldDocuments{texts: includes, taken: map[string]bool{}}
	for _, item := range items {
		if _, tracked := s.byID[idKey(item.ID)]; tracked || !item.stored || o.Untracked {
			continue
		}
		if err := trackItem(s, item); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// trackItem decodes the item again, because the handler may have changed its Doc before it opened the session.
func trackItem[T any](s *Session, item *Item[T]) error {
	d, err := parseDocument(item.JSON)
	if err != nil {
		return &DecodeError{item.ID, err}
	}
	delivered, err := decode[T](s, &d)
	if err != nil {
		return err
	}
	e := &entity{id: d.id, doc: delivered, changeVector: d.changeVector, metadata: d.metadata}
	if err := e.remember(d.text); err != nil {
		return err
	}
	if item.Doc != nil {
		e.doc = item.Doc
	}
	s.track(e)
	return nil
}

// heldDocuments are the includes of a batch. Its sessions share the texts, so that a session for each item costs no more than the item.
type heldDocuments struct {
	texts map[string]json.RawMessage // by idKey
	taken map[string]bool            // by the session, or outdated by it: after Evict, the server is asked
}

// takeHeld makes an include of the session's batch known to the session.
func (s *Session) takeHeld(id string) {
	key := idKey(id)
	text, ok := s.held.texts[key]
	if !ok || s.held.taken[key] {
		return
	}
	s.held.taken[key] = true
	if _, known := s.included[key]; known {
		return
	}
	if d, err := parseOrNull(text); err == nil && (d == nil || d.metadata["@conflict"] == nil) { // else the server is asked, and explains
		s.keep(id, d)
	}
}

// Counters returns the counters of a document that the query includes, by their names in lower case.
func (b *Batch[T]) Counters(id string) (map[string]int64, error) {
	all, err := b.counters()
	values := map[string]int64{}
	for _, c := range all[idKey(id)] {
		if c != nil {
			values[strings.ToLower(c.CounterName)] = c.TotalValue
		}
	}
	return values, err
}

// TimeSeries returns the entries of a document's time series that the query includes.
func (b *Batch[T]) TimeSeries(id, name string) ([]Entry, error) {
	all, err := b.series()
	var entries []Entry
	for included, ranges := range all[idKey(id)] {
		if !strings.EqualFold(included, name) {
			continue
		}
		for _, r := range ranges {
			for _, e := range r.Entries {
				entries = append(entries, e.entry())
			}
		}
	}
	return entries, err
}

// Extend gives the handler that much time from now, before the subscription's VisibilityTimeout passes. If it has passed, the error is a *BatchExpiredError.
func (b *Batch[T]) Extend(ctx context.Context, by time.Duration) error {
	if by <= 0 {
		return &UsageError{"Extend by " + by.String(), "pass a positive duration"}
	}
	return b.from.post(ctx, "/subscriptions/extend", url.Values{"batch": {b.raw.id}, "by": {timeSpan(by)}}, nil)
}

// acknowledgement is the body that lists the failed items; nil if there are none.
func acknowledgement[T any](items []*Item[T]) []byte {
	var failed []*failure
	for _, item := range items {
		if item.failure != nil {
			failed = append(failed, item.failure)
		}
	}
	if failed == nil {
		return nil
	}
	return mustJSON(struct{ Failed []*failure }{failed})
}
