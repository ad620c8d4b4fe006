package query

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/spool"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Rows yields the requested page of the result, one row at a time. It stops at the first error.
//
// Without an index, documents come in etag order, or in ID order for an ID prefix; order by id()
// overrides both. With an index, they come in the order of the index search. Document.Data points
// into storage pages and is valid only until the next row is requested, as is anything else that
// the caller reads from the transaction meanwhile; see scanPins. Every yielded row adds to the
// documents that IncludedDocuments returns.
func (r *Result) Rows() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		if r.page.Size <= 0 {
			return
		}
		for _, row := range r.summaries {
			r.Returned++
			if !yield(row, nil) {
				return
			}
		}
		if r.summaries != nil {
			return
		}
		skip, remaining := r.page.Start, r.page.Size
		if r.filtered != nil {
			if remaining = min(remaining, int(r.filtered.total)-skip); remaining <= 0 {
				return
			}
		}
		if r.plan.lookup != nil && !r.isSorted && (r.filtered == nil || r.filtered.pageHits != nil) {
			r.yieldIndexPage(yield)
			return
		}
		matches, matchIndex := r.allMatches(), -1
		if r.isSorted && r.filtered == nil {
			matches, skip = r.sortedMatches(skip), 0
		}
		var row Row // escapes, so all matches share it
		var err error
		for row, err = range matches {
			if err != nil {
				yield(Row{}, err)
				return
			}
			if matchIndex++; r.filtered != nil && !r.filtered.has(matchIndex) {
				continue
			}
			if skip > 0 {
				skip--
				continue
			}
			if err := r.collectExtras(&row); err != nil {
				yield(Row{}, err)
				return
			}
			remaining--
			r.Returned++
			if !yield(row.take(), nil) || remaining == 0 {
				return
			}
		}
	}
}

// ReleaseRow drops the result's references to the last row that it has evaluated, as for a filter or
// an ordering. The caller must have finished with the current row.
func (r *Result) ReleaseRow() {
	if p := &r.projector; r.plan.stages == nil { // A join continues with its source.
		p.row, p.slots.Source, p.slots.Search = nil, nil, nil
	}
}

// take returns the row, and drops its own reference to the body. The caller of Rows can then let a
// large body be garbage collected while it waits for a slow client.
func (row *Row) take() Row {
	taken := *row
	row.Document.Data = nil
	return taken
}

// allMatches yields the matches in their order, before the filter clause and select distinct are
// applied. The residual condition has been applied only if they are sorted in memory.
func (r *Result) allMatches() iter.Seq2[Row, error] {
	if r.isSorted {
		return r.sortedMatches(0)
	}
	if r.plan.stages != nil {
		return r.joinedRows()
	}
	return r.candidates()
}

// candidates yields the rows that the index, the grouping or the document store provides.
func (r *Result) candidates() iter.Seq2[Row, error] {
	switch {
	case r.plan.lookup != nil:
		return r.hits()
	case r.plan.grouping != nil:
		return r.groupRows(0, r.groups.Len())
	}
	return func(yield func(Row, error) bool) {
		for doc, err := range r.storeMatches() {
			if err == nil {
				err = r.ctx.Err()
			}
			if err == nil && r.plan.isScan && !r.db.Archived.Includes(doc.Flags) {
				continue
			}
			if !yield(Row{Document: doc}, err) || err != nil {
				return
			}
		}
	}
}

// storeMatches yields all matching documents of a plan without an index, in result order.
func (r *Result) storeMatches() iter.Seq2[docstore.Document, error] {
	p := r.plan
	switch {
	case p.access.kind == accessNone:
		return func(func(docstore.Document, error) bool) {}
	case p.access.kind == accessIDs:
		return r.scanDocsByID()
	case p.order == orderIDDesc:
		return r.scanByIDDesc()
	case p.access.kind == accessPrefix, p.order == orderIDAsc:
		return r.scanByID()
	case p.allDocs:
		return r.store.ScanSince(r.tx, 0, r.scanPins())
	default:
		return r.store.ScanCollection(r.tx, p.collection, r.scanPins())
	}
}

// scanPins returns the pins for a scan that starts now, or nil if the data file is mapped. The scan
// releases its pages between two rows, so whatever outlives a row must be a copy. The exceptions
// are relatedCache, which is dropped here, and the fields that projector.moveTo resets.
//
// Included revisions point into pages until the response is complete, so a query that includes
// revisions releases nothing.
func (r *Result) scanPins() *storage.ScanPins {
	if in := r.plan.includes; in != nil && len(in.revisions) > 0 {
		return nil
	}
	pins := storage.NewScanPins(r.tx)
	if pins != nil {
		pins.OnRelease = func() { r.relatedCache, r.relatedCacheBytes = nil, 0 }
	}
	return pins
}

func (r *Result) scanDocsByID() iter.Seq2[docstore.Document, error] {
	return func(yield func(docstore.Document, error) bool) {
		for _, doc := range r.docsByID {
			var err error
			if doc.Data == nil {
				doc, _, err = r.store.Get(r.tx, doc.ID)
			}
			if !yield(doc, err) || err != nil {
				return
			}
		}
	}
}

// scanByID yields the documents of the source whose IDs start with the prefix, which may be empty,
// in ID order. It skips the documents of other collections.
func (r *Result) scanByID() iter.Seq2[docstore.Document, error] {
	return func(yield func(docstore.Document, error) bool) {
		for doc, err := range r.store.ScanPrefix(r.tx, docstore.PrefixQuery{Prefix: r.plan.access.prefix}, r.scanPins()) {
			if err == nil {
				err = r.ctx.Err()
			}
			if err == nil && !r.plan.inSource(&doc) {
				continue
			}
			if !yield(doc, err) || err != nil {
				return
			}
		}
	}
}

// scanByIDDesc is like scanByID in descending order. The store only scans IDs in ascending order,
// so scanByIDDesc first reverses the IDs, and then reads the documents.
func (r *Result) scanByIDDesc() iter.Seq2[docstore.Document, error] {
	return func(yield func(docstore.Document, error) bool) {
		var ids spool.Sorter
		defer ids.Close()
		var key [8]byte
		var count uint64
		for doc, err := range r.scanByID() {
			if err == nil {
				count++
				err = ids.Add(r.ctx, binary.BigEndian.AppendUint64(key[:0], ^count), []byte(doc.ID))
			}
			if err != nil {
				yield(docstore.Document{}, err)
				return
			}
		}
		pins := r.scanPins()
		for record, err := range ids.Sorted(r.ctx) {
			if err != nil {
				yield(docstore.Document{}, err)
				return
			}
			pins.ReleaseIfFull()
			doc, ok, err := r.store.Get(r.tx, string(record.Value))
			if ok || err != nil {
				if !yield(doc, err) || err != nil {
					return
				}
			}
		}
	}
}

// sortedIDs returns a copy of ids sorted as in the store. direction is 1 for ascending and -1 for
// descending order.
func sortedIDs(ids []string, direction int) []string {
	return slices.SortedFunc(slices.Values(ids), func(a, b string) int { return direction * cmp.Compare(fold(a), fold(b)) })
}
