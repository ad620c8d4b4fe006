package counter

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Get returns a live counter of the document with the given lower-case ID, and reports whether
// there is one. The name is case-insensitive. The result does not point into pages.
func (s *Store) Get(tx storage.Tx, document []byte, name string) (Counter, bool, error) {
	var w groupWrite
	if err := w.load(s, tx, document, name); err != nil || !w.parts.Live() {
		return Counter{}, false, err
	}
	return w.counter(), true, nil
}

// All yields the live counters of the document with the given lower-case ID, sorted by lower-case
// name. The sequence ends at the first error.
func (s *Store) All(tx storage.Tx, document []byte) iter.Seq2[Counter, error] {
	return func(yield func(Counter, error) bool) {
		for c, err := range s.AllWithDeleted(tx, document) {
			if (err != nil || c.Parts.Live()) && !yield(c, err) {
				return
			}
		}
	}
}

// VisitTotals calls visit for the counters that All yields, without allocating for each. The name
// points into a page.
func (s *Store) VisitTotals(tx storage.Tx, document []byte, visit func(name []byte, total int64)) error {
	var g countrow.Group
	var parts Parts
	for row, err := range s.groups.AscendPrefix(tx, "", append(bytes.Clone(document), 0)) {
		if err != nil {
			return err
		}
		ok := g.Decode(row.Field(countrow.FieldCounters), s.replicaID)
		for rest := g.Entries; ok && len(rest) > 0; {
			var e countrow.Entry
			if e, rest, ok = countrow.NextEntry(rest); ok {
				parts, ok = g.DecodePartsInto(parts, e.Parts)
			}
			if total, _ := parts.Total(); ok && parts.Live() {
				visit(e.Name, total)
			}
		}
		if !ok {
			return corruptError(document, "a group cannot be decoded")
		}
	}
	return nil
}

// AllWithDeleted is like All, but includes deleted counters, which other replicas need for merging.
func (s *Store) AllWithDeleted(tx storage.Tx, document []byte) iter.Seq2[Counter, error] {
	return func(yield func(Counter, error) bool) {
		for row, err := range s.groups.AscendPrefix(tx, "", append(bytes.Clone(document), 0)) {
			if err != nil {
				yield(Counter{}, err)
				return
			}
			if !s.yieldCounters(&row, yield) {
				return
			}
		}
	}
}

// yieldCounters yields the counters of one group. It returns false if the iteration must stop.
func (s *Store) yieldCounters(row *table.Row, yield func(Counter, error) bool) bool {
	var g countrow.Group
	ok := g.Decode(row.Field(countrow.FieldCounters), s.replicaID)
	etag, vector := rowEtag(row), string(row.Field(countrow.FieldVector))
	for rest := g.Entries; ok && len(rest) > 0; {
		var e countrow.Entry
		c := Counter{Etag: etag, ChangeVector: vector}
		if e, rest, ok = countrow.NextEntry(rest); ok {
			c.Name = string(e.Name)
			c.Parts, ok = g.DecodeParts(e.Parts)
		}
		if c.Total, _ = c.Parts.Total(); ok && !yield(c, nil) {
			return false
		}
	}
	if !ok {
		yield(Counter{}, corruptError(row.Field(countrow.FieldDocument), "a group cannot be decoded"))
	}
	return ok
}

// CountersInRow yields the counters of a group, including deleted ones. The sequence ends at the
// first error.
func (s *Store) CountersInRow(row *table.Row) iter.Seq2[Counter, error] {
	return func(yield func(Counter, error) bool) { s.yieldCounters(row, yield) }
}

// Rows returns the undecoded groups that changed after the given etag, in etag order.
func (s *Store) Rows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.groups.Sequence(tx, etagIndex, uint64(after)+1)
}

// Documents yields the lower-case IDs of the documents that have counter groups, in ascending
// order after the given ID. The sequence ends at the first error.
func (s *Store) Documents(tx storage.Tx, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		var last []byte
		for row, err := range s.groups.Ascend(tx, "", append([]byte(after), 1)) {
			if err != nil {
				yield("", err)
				return
			}
			if document := row.Field(countrow.FieldDocument); !bytes.Equal(document, last) {
				last = append(last[:0], document...)
				if !yield(string(bytes.TrimSuffix(document, []byte{0})), nil) {
					return
				}
			}
		}
	}
}

// GroupCount returns the number of groups, without a scan. A document with few counters has one
// group.
func (s *Store) GroupCount(tx storage.Tx) int64 { return int64(s.groups.Count(tx)) }

// findGroup returns the group that covers a lower-case name: the document's last group whose lowest
// covered name (countrow.FieldFirst) is not greater than name. document is the lower-case ID
// followed by a zero byte.
func (s *Store) findGroup(tx storage.Tx, document, name []byte) (table.Row, bool, error) {
	var buf [256]byte // longer keys are allocated on the heap
	for row, err := range s.groups.Descend(tx, "", append(append(buf[:0], document...), name...)) {
		return row, err == nil && bytes.Equal(row.Field(countrow.FieldDocument), document), err
	}
	return table.Row{}, false, nil
}

func rowEtag(row *table.Row) int64 {
	return int64(binary.BigEndian.Uint64(row.Field(countrow.FieldEtag)))
}

// ChangedDocument identifies a document whose counters changed.
type ChangedDocument struct {
	Document string // the lower-case ID
	Etag     int64  // the etag of the last change to one of its groups
}

// Since yields the documents whose counters changed after the given etag, oldest first. A document
// with several groups may be yielded several times. The sequence ends at the first error.
func (s *Store) Since(tx storage.Tx, after int64) iter.Seq2[ChangedDocument, error] {
	return func(yield func(ChangedDocument, error) bool) {
		for row, err := range s.groups.Ascend(tx, etagIndex, binary.BigEndian.AppendUint64(nil, uint64(after+1))) {
			var c ChangedDocument
			if err == nil {
				c = ChangedDocument{Document: string(bytes.TrimSuffix(row.Field(countrow.FieldDocument), []byte{0})), Etag: rowEtag(&row)}
			}
			if !yield(c, err) || err != nil {
				return
			}
		}
	}
}
