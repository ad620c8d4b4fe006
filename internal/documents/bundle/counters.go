package bundle

import (
	"iter"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// CountersResult is the result of ChangeCounters.
type CountersResult struct {
	ID           string            // the document ID in its stored casing
	ChangeVector string            // the document's change vector, which changes only if the counter names change
	Previous     string            // the document's previous change vector; empty if it did not change
	Outcomes     []counter.Outcome // one for each operation
	// Lists holds the counters that each counter.GetAll has read, keyed by the position of the
	// operation. The outcome of such an operation is zero.
	Lists map[int][]counter.Counter
}

// addList stores counters as the result of operation i.
func (r *CountersResult) addList(i int, counters iter.Seq2[counter.Counter, error]) error {
	if r.Lists == nil {
		r.Lists = map[int][]counter.Counter{}
	}
	for c, err := range counters {
		if err != nil {
			return err
		}
		r.Lists[i] = append(r.Lists[i], c)
	}
	return nil
}

// ChangeCounters applies ops, in order, to the counters of one document. If the list of counter
// names changes, it then writes the document once. The list changes when a counter is created or
// deleted, and when a counter.Merge operation changes the casing of a name.
//
// It returns a *docstore.MissingDocumentError if the document does not exist, and the errors of
// counter.Store.Do. If an operation is refused after an earlier one has written, the caller must
// roll back tx.
func (s *Store) ChangeCounters(tx *storage.WriteTx, id string, ops []counter.Op) (CountersResult, error) {
	return s.ChangeCountersAs(tx, version.Extension, id, ops)
}

// ChangeCountersAs is like ChangeCounters, and writes the document by the rules of the given source.
func (s *Store) ChangeCountersAs(tx *storage.WriteTx, source version.Source, id string, ops []counter.Op) (CountersResult, error) {
	doc, ok, err := s.GetWithoutBody(tx, id)
	if err != nil {
		return CountersResult{}, err
	}
	if !ok {
		return CountersResult{}, &docstore.MissingDocumentError{ID: id, Reason: "it cannot have counters"}
	}
	update, err := s.prepareUpdate(tx, source, &doc)
	if err != nil {
		return CountersResult{}, err
	}
	result := CountersResult{ID: doc.ID, ChangeVector: doc.ChangeVector, Outcomes: make([]counter.Outcome, len(ops))}
	key, namesChanged := foldID(id), false
	for i, op := range ops {
		if op.Kind == counter.GetAll {
			if err := result.addList(i, s.counters.All(tx, key)); err != nil {
				return CountersResult{}, err
			}
			continue
		}
		out, err := s.counters.Do(tx, key, op, func() (int64, []byte, error) { return s.AllocateEtag(tx) })
		if err != nil {
			return CountersResult{}, err
		}
		result.Outcomes[i] = out
		namesChanged = namesChanged || out.Existed != out.Exists || out.Changed && op.Kind == counter.Merge
	}
	if namesChanged {
		doc.ChangeVector, err = s.updateList(tx, doc.ID, update, counterList, counterEdits(result.Outcomes)...)
		if err != nil {
			return CountersResult{}, err
		}
		if doc.ChangeVector != result.ChangeVector {
			result.Previous, result.ChangeVector = result.ChangeVector, doc.ChangeVector
		}
	}
	s.MarkCollectionTouched(doc.Collection)
	s.recordCounterChanges(&doc, result.Outcomes)
	return result, nil
}

// outcomeSpan holds the positions of the first and the last outcome that changed one counter.
type outcomeSpan struct{ first, last int32 }

// changedCounters returns a span for each counter that has changed, in the order of their first changes.
func changedCounters(outcomes []counter.Outcome) (spans []outcomeSpan) {
	indexByName := map[string]int{}
	for i := range outcomes {
		if !outcomes[i].Changed {
			continue
		}
		name := string(foldID(outcomes[i].Name))
		index, ok := indexByName[name]
		if !ok {
			index = len(spans)
			indexByName[name] = index
			spans = append(spans, outcomeSpan{first: int32(i)})
		}
		spans[index].last = int32(i)
	}
	return spans
}

// recordCounterChanges records one change event for each changed counter, however many operations
// touched it. The event type depends on the state before the first operation and after the last.
func (s *Store) recordCounterChanges(doc *docstore.Document, outcomes []counter.Outcome) {
	for _, changed := range changedCounters(outcomes) {
		existed, out := outcomes[changed.first].Existed, &outcomes[changed.last]
		event := changes.Counter{
			Type: changes.Increment, Name: out.Name, Value: out.Total,
			DocumentID: doc.ID, Collection: doc.Collection, ChangeVector: out.ChangeVector,
		}
		switch {
		case !existed && !out.Exists:
			continue // A counter that was created and deleted again was never visible.
		case !out.Exists:
			event.Type = changes.Delete
		case !existed:
			event.Type = changes.Put
		}
		s.RecordChange(event)
	}
}

// Counter returns a counter of a document. The ID and the name are case-insensitive. The counters
// of a missing document are hidden.
func (s *Store) Counter(tx storage.Tx, id, name string) (counter.Counter, bool, error) {
	key := foldID(id)
	c, ok, err := s.counters.Get(tx, key, name)
	if ok {
		ok, err = s.Exists(tx, key)
	}
	return c, ok, err
}

// Counters yields the counters of a document, sorted by lower-case name. It yields nothing if the
// document does not exist. The sequence ends at the first error.
func (s *Store) Counters(tx storage.Tx, id string) iter.Seq2[counter.Counter, error] {
	key := foldID(id)
	return ifDocumentExists(s, tx, key, s.counters.All(tx, key))
}

// CountersSince yields the documents whose counters changed after the given etag; see
// counter.Store.Since.
func (s *Store) CountersSince(tx storage.Tx, after int64) iter.Seq2[counter.ChangedDocument, error] {
	return s.counters.Since(tx, after)
}

// CounterGroups returns the number of counter groups, which are the rows that hold counters. A
// document with few counters has one group.
func (s *Store) CounterGroups(tx storage.Tx) int64 { return s.counters.GroupCount(tx) }

// counterNames returns the names of a document's counters as a JSON array, or nil if it has none.
func (s *Store) counterNames(tx storage.Tx, key []byte) (list []byte, err error) {
	err = s.counters.VisitTotals(tx, key, func(name []byte, _ int64) {
		list = jsondoc.AppendString(append(list, ','), string(name))
	})
	if list != nil {
		list[0] = '['
		list = append(list, ']')
	}
	return list, err
}

// counterValues returns a document's counters as a JSON object of names and totals, or nil if it
// has none.
func (s *Store) counterValues(tx storage.Tx, key []byte) (object []byte, err error) {
	err = s.counters.VisitTotals(tx, key, func(name []byte, total int64) {
		object = append(jsondoc.AppendString(append(object, ','), string(name)), ':')
		object = strconv.AppendInt(object, total, 10)
	})
	if object != nil {
		object[0] = '{'
		object = append(object, '}')
	}
	return object, err
}
