package client

import (
	"context"
	"encoding/json"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client/internal/batchstream"
	"github.com/rookerydb/rookery/client/internal/wiretime"
)

// A Batch is a group of documents that [Consume] passes to its handler.
//
// The methods of a Batch are safe for concurrent use. Different goroutines may also call
// [Item.Fail] on different items.
type Batch[T any] struct {
	Items []*Item[T] // at least one item, oldest first
	Node  string     // tag of the node that sent the batch

	raw      *batchstream.Batch
	conn     *connection
	includes func() (map[string]json.RawMessage, error) // by idKey; JSON null marks a missing document
	counters func() (map[string][]*counterInclude, error)
	series   func() (map[string]map[string][]seriesInclude, error)
}

type counterInclude struct {
	CounterName string
	TotalValue  int64
}

type seriesInclude struct{ Entries []seriesEntry }

func newBatch[T any](conn *connection, raw *batchstream.Batch) *Batch[T] {
	return &Batch[T]{
		Items: decodeItems[T](conn.store, raw.Items), Node: conn.node.tag, raw: raw, conn: conn,
		includes: decodeOnFirstUse[json.RawMessage](conn, raw.Includes),
		counters: decodeOnFirstUse[[]*counterInclude](conn, raw.Counters),
		series:   decodeOnFirstUse[map[string][]seriesInclude](conn, raw.TimeSeries),
	}
}

// decodeOnFirstUse returns a function that decodes text, a JSON object keyed by document ID, on its
// first call. The keys of the result are normalized with idKey.
func decodeOnFirstUse[V any](conn *connection, text []byte) func() (map[string]V, error) {
	return sync.OnceValues(func() (map[string]V, error) {
		if text == nil {
			return nil, nil
		}
		var byID map[string]V
		if err := json.Unmarshal(text, &byID); err != nil {
			return nil, &AnswerError{conn.url, err}
		}
		byKey := make(map[string]V, len(byID))
		for id, value := range byID {
			byKey[idKey(id)] = value
		}
		return byKey, nil
	})
}

// Session opens a session on the node that sent the batch. The session tracks the Doc of each item,
// except for projections and revisions. Loading an item or an included document through the session
// does not make a request.
//
// Items are tracked at the version that was delivered. If the handler modifies or deletes a
// document that has changed on the server since then, [Session.SaveChanges] returns a
// [*ConcurrencyError].
func (b *Batch[T]) Session() (*Session, error) { return b.SessionWith(SessionOptions{}, b.Items...) }

// SessionWith is like [Batch.Session] but takes options and tracks only the given items. Use it to
// save each item in its own transaction.
func (b *Batch[T]) SessionWith(o SessionOptions, items ...*Item[T]) (*Session, error) {
	includes, err := b.includes()
	if err != nil {
		return nil, err
	}
	s := b.conn.store.SessionWith(o)
	s.pinnedNode, s.batchIncludes = b.conn.node.url, sharedIncludes{texts: includes, consumed: map[string]bool{}}
	for _, item := range items {
		if _, tracked := s.byID[idKey(item.ID)]; tracked || !item.trackable || o.Untracked {
			continue
		}
		if err := trackItem(s, item); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// trackItem adds item to the documents that s tracks. It decodes the item again to get the baseline
// for change detection, because the handler may have modified item.Doc before it opened the
// session.
func trackItem[T any](s *Session, item *Item[T]) error {
	raw, err := parseDocument(item.JSON)
	if err != nil {
		return &DecodeError{item.ID, err}
	}
	delivered, err := decode[T](s, &raw)
	if err != nil {
		return err
	}
	e := &entity{id: raw.id, doc: delivered, changeVector: raw.changeVector, metadata: raw.metadata, conventions: &s.store.config.Conventions}
	if err := e.setBaseline(raw.text); err != nil {
		return err
	}
	if item.Doc != nil {
		e.doc = item.Doc
	}
	s.track(e)
	return nil
}

// sharedIncludes holds the included documents of a subscription batch. All sessions of the batch
// share the JSON, so that opening a session for each item does not copy the includes each time.
type sharedIncludes struct {
	texts map[string]json.RawMessage // by idKey; shared and read-only
	// consumed marks the includes that this session must not take from texts again: it has copied
	// them already, or has evicted or deleted the document, so the text may be outdated.
	consumed map[string]bool
}

// useSharedInclude copies the document with the given ID, if the subscription batch includes it,
// into the session's cache of undecoded documents.
func (s *Session) useSharedInclude(id string) {
	key := idKey(id)
	text, ok := s.batchIncludes.texts[key]
	if !ok || s.batchIncludes.consumed[key] {
		return
	}
	s.batchIncludes.consumed[key] = true
	if _, known := s.undecoded[key]; known {
		return
	}
	// Skip an invalid or conflicted include. Loading it then goes to the server, which reports the
	// problem.
	if d, err := parseOrNull(text); err == nil && (d == nil || d.metadata["@conflict"] == nil) {
		s.cacheDocument(id, d)
	}
}

// Counters returns the counters that the subscription's query includes for the given document. The
// keys of the map are the counter names in lower case.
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

// TimeSeries returns the entries of the named time series that the subscription's query includes
// for the given document.
func (b *Batch[T]) TimeSeries(id, name string) ([]Entry, error) {
	all, err := b.series()
	var entries []Entry
	for seriesName, ranges := range all[idKey(id)] {
		if !strings.EqualFold(seriesName, name) {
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

// Extend resets the visibility timeout of the batch (see [Subscription.VisibilityTimeout]) to
// expire d from now. If the timeout has already expired, Extend returns a [*BatchExpiredError].
func (b *Batch[T]) Extend(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return &UsageError{"Extend by " + d.String(), "pass a positive duration"}
	}
	return b.conn.post(ctx, "/subscriptions/extend", url.Values{"batch": {b.raw.ID}, "by": {wiretime.Format(d)}}, nil)
}

// ackBody returns the body of the request that acknowledges a batch. The body lists the failed
// items, and is nil if no item has failed.
func ackBody[T any](items []*Item[T]) []byte {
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
