package inverted

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// flush is the memory of one Flush, which the next one uses again.
type flush struct {
	w   *Writer
	tx  storage.TxID
	err error // the first one; the steps after it do nothing

	fields, ids, rows, terms *btree.Tree
	freeRows                 *btree.FixedTree

	docs    []replacement // by id, each once
	numbers []uint32      // of the rows of w.records
	same    []bool        // which of w.records are as the trees have them
	old     []uint32      // rows that documents had
	gone    []uint32      // rows that are no more
	free    []uint32      // numbers of rows that were gone before; the first so many are taken
	taken   int
	next    uint32 // the first number that no row has had
	changed []fieldChanges

	scratch, value, key []byte
	changes             []change
	counts              []count
	events              []change // of all terms of a field
	inOrder             []uint32 // numbers of terms
}

// replacement is a document whose rows are replaced: those of pending for old.
type replacement struct {
	pending
	old []uint32
}

// Flush brings the trees to what was gathered, and forgets it. After an error the transaction must be dropped, and the Writer too.
func (w *Writer) Flush(tx *storage.WriteTx) error {
	f := &w.flush
	f.begin(w, tx)
	f.saveFields()
	f.sortDocuments()
	f.placeRows()
	f.compareRows()
	f.writeRows()
	f.writeTerms()
	if f.err == nil {
		w.totals.open(tx)
	}
	w.arena, w.docs, w.records = w.arena[:0], w.docs[:0], w.records[:0]
	err := f.err
	if cap(w.arena) > keptBytesMax {
		w.arena, w.docs, w.records, w.flush = nil, nil, nil, flush{}
	}
	return err
}

func (f *flush) begin(w *Writer, tx *storage.WriteTx) {
	f.w, f.tx, f.err = w, tx.ID(), nil
	for name, tree := range map[string]**btree.Tree{fieldsName: &f.fields, idsName: &f.ids, rowsName: &f.rows, termsName: &f.terms} {
		if f.err == nil {
			*tree, f.err = tx.WriteTree(name)
		}
	}
	if f.err == nil {
		f.freeRows, f.err = tx.WriteFixedTree(freeName, 0)
	}
	f.numbers = slices.Grow(f.numbers[:0], len(w.records))[:len(w.records)]
	f.same = slices.Grow(f.same[:0], len(w.records))[:len(w.records)]
	clear(f.same)
	f.old, f.gone = f.old[:0], f.gone[:0]
}

// saveFields writes the names that the trees do not know yet, and what is new of others.
func (f *flush) saveFields() {
	w := f.w
	for _, field := range slices.Concat(w.byNumber[w.known:], w.changed) {
		if f.err == nil {
			f.err = f.fields.Put([]byte(field.Name), appendField(nil, field))
		}
	}
	w.known, w.changed = len(w.byNumber), nil
}

// sortDocuments puts the documents in the order of their ids. Of those that were put twice only the last call is left.
func (f *flush) sortDocuments() {
	w := f.w
	f.docs = f.docs[:0]
	for _, doc := range w.docs {
		f.docs = append(f.docs, replacement{pending: doc})
	}
	slices.SortFunc(f.docs, func(a, b replacement) int {
		return cmp.Or(bytes.Compare(w.at(a.id), w.at(b.id)), cmp.Compare(b.id.off, a.id.off))
	})
	f.docs = slices.CompactFunc(f.docs, func(a, b replacement) bool { return bytes.Equal(w.at(a.id), w.at(b.id)) })
}

// placeRows gives each record the number of a row: the one that the document had in its place, else a new one. It goes by the ids, and
// writes which rows the documents have on the way.
func (f *flush) placeRows() {
	for i := range f.numbers {
		f.numbers[i] = dropped // unless a document has it
	}
	f.findFree()
	known := f.err == nil && f.ids.State().Entries > 0
	for i := range f.docs {
		if f.err != nil {
			return
		}
		doc := &f.docs[i]
		id := f.w.at(doc.id)
		if known {
			f.findRows(doc, id)
		}
		rows := f.numbers[doc.first : doc.first+doc.count]
		kept := copy(rows, doc.old)
		f.gone = append(f.gone, doc.old[kept:]...)
		for k := kept; k < len(rows); k++ {
			rows[k] = f.newNumber()
		}
		if f.err == nil && len(rows) != len(doc.old) {
			f.writeID(id, rows)
		}
	}
	f.takeFree()
}

// dropped is the number of records that were replaced in the same batch.
const dropped = RowsMax

// findRows looks up which rows a document has.
func (f *flush) findRows(doc *replacement, id []byte) {
	stored, found, err := f.ids.Get(id)
	if f.err = err; !found || err != nil {
		return
	}
	start := len(f.old)
	f.old, f.err = appendRows(f.old, stored)
	doc.old = f.old[start:len(f.old):len(f.old)]
}

// writeID writes which rows a document has.
func (f *flush) writeID(id []byte, rows []uint32) {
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

// appendRows appends the row numbers that the ids tree has for a document.
func appendRows(dst []uint32, rows []byte) ([]uint32, error) {
	if len(rows) == 0 || len(rows)%4 != 0 {
		return dst, &FormatError{What: "rows of a document", Why: "a length that there is not"}
	}
	for ; len(rows) > 0; rows = rows[4:] {
		dst = append(dst, binary.BigEndian.Uint32(rows))
	}
	return dst, nil
}

// findFree finds numbers for new rows: those of rows that are gone, as many as may be needed, and the first one that no row has had.
func (f *flush) findFree() {
	f.free, f.taken, f.next = f.free[:0], 0, 0
	if f.err != nil {
		return
	}
	rows := f.rows.View().Cursor()
	if rows.Last() {
		f.next = binary.BigEndian.Uint32(rows.Key()) + 1
	}
	free := f.freeRows.View().Cursor()
	if free.Last() {
		f.next = max(f.next, uint32(free.Key())+1)
	}
	for ok := free.First(); ok && len(f.free) < len(f.numbers); ok = free.Next() {
		f.free = append(f.free, uint32(free.Key()))
	}
	f.err = errors.Join(rows.Err(), free.Err())
}

func (f *flush) newNumber() uint32 {
	if f.taken < len(f.free) {
		f.taken++
		return f.free[f.taken-1]
	}
	if f.next == dropped {
		f.err = &RowError{Why: fmt.Sprintf("the index has %d rows already", uint32(RowsMax)), TooLarge: true}
		return dropped
	}
	f.next++
	return f.next - 1
}

// takeFree removes the numbers from the free ones that have a row now.
func (f *flush) takeFree() {
	for _, row := range f.free[:f.taken] {
		if f.err == nil {
			_, f.err = f.freeRows.Delete(uint64(row))
		}
	}
}

// writeRows writes the records that are not the same as before, in the order of their numbers, and removes those of rows that are gone.
func (f *flush) writeRows() {
	if f.err != nil {
		return
	}
	order := f.order()
	for _, i := range order {
		f.key = binary.BigEndian.AppendUint32(f.key[:0], f.numbers[i])
		if f.err = f.rows.Put(f.key, f.w.at(f.w.records[i])); f.err != nil {
			return
		}
	}
	slices.Sort(f.gone)
	for _, row := range f.gone {
		f.key = binary.BigEndian.AppendUint32(f.key[:0], row)
		if _, f.err = f.rows.Delete(f.key); f.err != nil {
			return
		}
		if f.err = f.freeRows.Put(uint64(row), nil); f.err != nil {
			return
		}
	}
}

// order returns which records are to be written, by the numbers of their rows.
func (f *flush) order() []uint32 {
	order := make([]uint32, 0, len(f.numbers))
	for i, number := range f.numbers {
		if number != dropped && !f.same[i] {
			order = append(order, uint32(i))
		}
	}
	slices.SortFunc(order, func(a, b uint32) int { return cmp.Compare(f.numbers[a], f.numbers[b]) })
	return order
}
