package inverted

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/query/index/rankedset"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// flushState holds the working memory of a Flush. The next Flush reuses it.
type flushState struct {
	w           *Writer
	tx          *storage.WriteTx
	changeBytes int64 // the memory of the changes so far
	snapshotNo  storage.SnapshotNo
	err         error // the first error; once it is set, the remaining steps do nothing

	fields, ids, rows, terms *btree.Tree
	freeRows                 *btree.FixedTree

	docs       []replacement // sorted by ID, without duplicates
	rowNumbers []uint32      // row numbers; parallel to w.records
	unchanged  []bool        // parallel to w.records: the stored record is identical
	oldRows    []uint32      // backing array for the previous rows of the documents
	deleted    []uint32      // rows that this flush deletes
	free       []uint32      // reusable numbers of rows deleted earlier; the first freeUsed are taken
	freeUsed   int
	nextRow    uint32 // the lowest row number that was never used
	// posting changes, indexed by field number
	changesByField  []fieldChanges
	compounds       []compound
	compoundChanges [][]rankedset.Change // parallel to compounds

	scratch, value, key []byte
	// netPostings and netCounts are one term's net changes (see computeNetChanges) to its posting
	// list, and to its per-row counts for scoring.
	netPostings    []postingChange
	netCounts      []countEntry
	groupedChanges []postingChange // the changes to all terms of one field, grouped by term
	sortedTerms    []uint32        // indexes into fieldChanges.terms, in term order
}

// replacement is a document whose old rows are replaced by the buffered ones.
type replacement struct {
	pendingDoc
	oldRows []uint32
}

// Flush applies the buffered changes to the trees and clears the buffer. After an error, the caller
// must discard both the transaction and the Writer.
func (w *Writer) Flush(tx *storage.WriteTx) error {
	f := &w.flush
	f.begin(w, tx)
	f.saveFields()
	f.sortDocuments()
	f.assignRowNumbers()
	f.diffRows()
	if !w.isStep {
		f.writeRows()
	}
	f.writeVectors(tx)
	f.writeTerms(tx)
	f.writeCompounds(tx)
	if w.isStep { // A record cannot be split, and must not take the room of the terms.
		tx.LiftLimits()
		f.writeRows()
	}
	if f.reservePages(0) {
		w.totalCache.enableIfIndexIsLarge(tx)
	}
	w.arena, w.docs, w.records = w.arena[:0], w.docs[:0], w.records[:0]
	w.isStep, w.changedTerms = false, nil
	err := f.err
	if cap(w.arena) > retainedBytesMax {
		w.arena, w.docs, w.records, w.flush = nil, nil, nil, flushState{}
	}
	return err
}

func (f *flushState) begin(w *Writer, tx *storage.WriteTx) {
	f.w, f.snapshotNo, f.err = w, tx.SnapshotNo(), nil
	f.tx, f.changeBytes = tx, 0
	for name, tree := range map[string]**btree.Tree{fieldsName: &f.fields, idsName: &f.ids, rowsName: &f.rows, termsName: &f.terms} {
		if f.err == nil {
			*tree, f.err = tx.WriteTree(name)
		}
	}
	if f.err == nil {
		f.freeRows, f.err = tx.WriteFixedTree(freeName, 0)
	}
	if f.err == nil {
		f.compounds, f.err = loadActiveCompounds(tx)
		f.compoundChanges = make([][]rankedset.Change, len(f.compounds))
	}
	f.rowNumbers = slices.Grow(f.rowNumbers[:0], len(w.records))[:len(w.records)]
	f.unchanged = slices.Grow(f.unchanged[:0], len(w.records))[:len(w.records)]
	clear(f.unchanged)
	f.oldRows, f.deleted = f.oldRows[:0], f.deleted[:0]
}

// check records err unless there is an earlier error, and reports whether there is none.
func (f *flushState) check(err error) bool {
	if f.err == nil && err != nil {
		f.err = err
	}
	return f.err == nil
}

// reserveChanges reserves the memory for n more bytes of changes, with the result of check.
func (f *flushState) reserveChanges(n int) bool {
	f.changeBytes += int64(n)
	return f.check(f.w.meter.Cover(pacing.Changes, f.changeBytes))
}

// reserveArenaGrowth reserves the memory for a larger copy of the arena, with the result of check.
func (f *flushState) reserveArenaGrowth() bool {
	return f.check(f.w.meter.Cover(pacing.Changes, f.changeBytes+int64(cap(f.w.arena))*5/4))
}

// reservePages reserves the memory for the changed pages and n more bytes, with the result of check.
func (f *flushState) reservePages(n int) bool {
	return f.check(f.w.meter.Cover(pacing.Pages, f.tx.PageBytes()+int64(n)))
}

// saveFields writes the new fields and the changed ones.
func (f *flushState) saveFields() {
	w := f.w
	for _, field := range slices.Concat(w.byNumber[w.savedFields:], w.changedFields) {
		if f.err == nil {
			f.err = f.fields.Put([]byte(field.Name), appendField(nil, field))
		}
	}
	w.savedFields, w.changedFields = len(w.byNumber), nil
}

// sortDocuments sorts the documents by ID. Of several Puts for one document, it keeps the last,
// whose ID has the highest offset in the arena.
func (f *flushState) sortDocuments() {
	w := f.w
	f.docs = f.docs[:0]
	for _, doc := range w.docs {
		f.docs = append(f.docs, replacement{pendingDoc: doc})
	}
	slices.SortFunc(f.docs, func(a, b replacement) int {
		return cmp.Or(bytes.Compare(w.at(a.id), w.at(b.id)), cmp.Compare(b.id.off, a.id.off))
	})
	f.docs = slices.CompactFunc(f.docs, func(a, b replacement) bool { return bytes.Equal(w.at(a.id), w.at(b.id)) })
}

// assignRowNumbers gives each record a row number. The nth record of a document reuses the number
// of the document's previous nth row, or gets a free number if there was no such row.
// assignRowNumbers processes the documents in ID order and updates the ids tree as it goes.
func (f *flushState) assignRowNumbers() {
	for i := range f.rowNumbers {
		f.rowNumbers[i] = unassignedRow // until it is assigned below
	}
	f.loadFreeRows()
	hasDocuments := f.err == nil && f.ids.State().Entries > 0
	for i := range f.docs {
		if !f.reservePages(0) {
			return
		}
		doc := &f.docs[i]
		id := f.w.at(doc.id)
		if hasDocuments {
			f.findRows(doc, id)
		}
		rows := f.rowNumbers[doc.firstRecord : doc.firstRecord+doc.recordCount]
		kept := copy(rows, doc.oldRows)
		f.deleted = append(f.deleted, doc.oldRows[kept:]...)
		for k := kept; k < len(rows); k++ {
			rows[k] = f.allocateRow()
		}
		if f.err == nil && len(rows) != len(doc.oldRows) {
			f.writeID(id, rows)
		}
	}
	f.removeUsedFreeRows()
}

// unassignedRow is the row number of a record that a later Put in the same batch has replaced.
const unassignedRow = RowsMax

// findRows looks up the stored rows of a document, and sets doc.oldRows to them.
func (f *flushState) findRows(doc *replacement, id []byte) {
	stored, found, err := f.ids.Get(id)
	if f.err = err; !found || err != nil {
		return
	}
	start := len(f.oldRows)
	f.oldRows, f.err = appendRows(f.oldRows, stored)
	doc.oldRows = f.oldRows[start:len(f.oldRows):len(f.oldRows)]
}

// writeID stores the row numbers of a document.
func (f *flushState) writeID(id []byte, rows []uint32) {
	if len(rows) == 0 {
		_, f.err = f.ids.Delete(id)
		return
	}
	f.value = f.value[:0]
	for _, row := range rows {
		f.value = binary.BigEndian.AppendUint32(f.value, row)
	}
	f.err = f.ids.Put(id, f.value)
}

// appendRows decodes a value of the ids tree and appends its row numbers.
func appendRows(dst []uint32, rows []byte) ([]uint32, error) {
	if len(rows) == 0 || len(rows)%4 != 0 {
		return dst, &FormatError{What: "rows of a document", Reason: "invalid length"}
	}
	for ; len(rows) > 0; rows = rows[4:] {
		dst = append(dst, binary.BigEndian.Uint32(rows))
	}
	return dst, nil
}

// loadFreeRows loads as many free row numbers as the batch may need, and finds the lowest number
// that was never used.
func (f *flushState) loadFreeRows() {
	f.free, f.freeUsed, f.nextRow = f.free[:0], 0, 0
	if f.err != nil {
		return
	}
	rows := f.rows.View().Cursor()
	if rows.Last() {
		f.nextRow = binary.BigEndian.Uint32(rows.Key()) + 1
	}
	free := f.freeRows.View().Cursor()
	if free.Last() {
		f.nextRow = max(f.nextRow, uint32(free.Key())+1)
	}
	for ok := free.First(); ok && len(f.free) < len(f.rowNumbers); ok = free.Next() {
		f.free = append(f.free, uint32(free.Key()))
	}
	f.err = errors.Join(rows.Err(), free.Err())
}

func (f *flushState) allocateRow() uint32 {
	if f.freeUsed < len(f.free) {
		f.freeUsed++
		return f.free[f.freeUsed-1]
	}
	if f.nextRow == unassignedRow {
		f.err = &RowError{Reason: fmt.Sprintf("an index can have at most %d rows", uint32(RowsMax)), TooLarge: true}
		return unassignedRow
	}
	f.nextRow++
	return f.nextRow - 1
}

// removeUsedFreeRows removes the reused row numbers from the free tree.
func (f *flushState) removeUsedFreeRows() {
	for _, row := range f.free[:f.freeUsed] {
		if f.err == nil {
			_, f.err = f.freeRows.Delete(uint64(row))
		}
	}
}

// writeRows writes the changed records in row order. It then deletes the removed rows, and adds
// their numbers to the free tree.
func (f *flushState) writeRows() {
	if f.err != nil {
		return
	}
	order := f.recordsToWrite()
	for _, i := range order {
		f.key = binary.BigEndian.AppendUint32(f.key[:0], f.rowNumbers[i])
		if !f.reservePages(int(f.w.records[i].bytes)) || !f.check(f.rows.Put(f.key, f.w.at(f.w.records[i]))) {
			return
		}
	}
	slices.Sort(f.deleted)
	for _, row := range f.deleted {
		f.key = binary.BigEndian.AppendUint32(f.key[:0], row)
		if _, f.err = f.rows.Delete(f.key); f.err != nil {
			return
		}
		if f.err = f.freeRows.Put(uint64(row), nil); !f.reservePages(0) {
			return
		}
	}
}

// recordsToWrite returns the indexes of the records that must be written, sorted by row number.
func (f *flushState) recordsToWrite() []uint32 {
	order := make([]uint32, 0, len(f.rowNumbers))
	for i, number := range f.rowNumbers {
		if number != unassignedRow && !f.unchanged[i] {
			order = append(order, uint32(i))
		}
	}
	slices.SortFunc(order, func(a, b uint32) int { return cmp.Compare(f.rowNumbers[a], f.rowNumbers[b]) })
	return order
}
