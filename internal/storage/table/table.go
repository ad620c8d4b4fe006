package table

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Table is a schema together with scratch memory for writes. It holds no data: the rows are in the
// environment of the transaction passed to each method.
type Table struct {
	schema       Schema
	sectionsName string // name of the rows' sections in the environment
	primary      index
	indexes      []index
	writeState   writeOp   // reused by the single writer
	batchPool    sync.Pool // holds *section.Batch values for scans
}

// New returns a Table with schema s. It panics if the schema is invalid.
func New(s Schema) *Table {
	invariant.Assert(s.Name != "", "a table needs a name")
	invariant.Assert(s.Fields >= 1 && s.Fields <= FieldsMax, "table %q with %d fields", s.Name, s.Fields)
	s.Primary.Unique = true
	t := &Table{schema: s, sectionsName: s.Name, primary: newIndex(s, s.Primary)}
	t.batchPool.New = func() any { return new(section.Batch) }
	invariant.Assert(!s.Primary.Uint64, "table %q: the primary index cannot be a Uint64 index", s.Name)
	for _, def := range s.Indexes {
		invariant.Assert(t.findIndex(def.Name) == nil, "table %q: two indexes are called %q", s.Name, def.Name)
		ix := newIndex(s, def)
		ix.uniqueImplied = t.impliesUnique(def)
		t.indexes = append(t.indexes, ix)
	}
	t.writeState = writeOp{table: t, trees: make([]indexTree, len(t.indexes))}
	return t
}

// Structures returns the names of the sections and trees that store the table in an environment.
func (t *Table) Structures() []string {
	names := []string{t.sectionsName, t.primary.tree}
	for _, ix := range t.indexes {
		names = append(names, ix.tree)
	}
	return names
}

// Put stores a row with the given fields, replacing any row with the same primary key.
//
// The fields are copied into the new row before anything is written, so they may point into a page
// of tx. Fields that are part of a key must not, because keys are still used after writes have
// changed the pages.
//
// Put returns a *DuplicateKeyError or an error of kind fault.TooLarge before it writes anything.
// All other errors come from storage.
func (t *Table) Put(tx *storage.WriteTx, fields [][]byte) error {
	w := t.startWrite(tx)
	w.encodeRow(fields)
	w.buildKeys(fields)
	w.findOld()
	w.store()
	return w.finish()
}

// Insert is like Put, but skips the lookup of the primary key. The caller must have verified in tx
// that no row has that key.
func (t *Table) Insert(tx *storage.WriteTx, fields [][]byte) error {
	w := t.startWrite(tx)
	w.encodeRow(fields)
	w.buildKeys(fields)
	if invariant.Enabled {
		w.findOld()
		invariant.Assert(!w.rowExists, "table %q: Insert of a key that has a row", t.schema.Name)
	}
	w.store()
	return w.finish()
}

// Delete removes the row with the given primary key, and reports whether it existed.
func (t *Table) Delete(tx *storage.WriteTx, key []byte) (bool, error) {
	if len(key) == 0 || len(key) > KeyBytesMax {
		return false, nil
	}
	w := t.startWrite(tx)
	w.key = key
	w.findOld()
	w.deleteSecondaryEntries()
	w.deletePrimaryEntry()
	w.deleteRow()
	return w.rowExists, w.finish()
}

// writeOp is the state of a Put or Delete in progress. Each step does nothing once err is set. The
// slices are reused between operations, so that a write does not allocate in the steady state.
type writeOp struct {
	table   *Table
	tx      *storage.WriteTx
	rows    *section.Sections
	primary *btree.Tree
	trees   []indexTree // one per secondary index
	row     []byte      // the new row, encoded
	key     []byte      // the row's primary key
	keyBuf  []byte      // backing memory for the keys that are not simply one of the caller's fields
	// ID of the new row; set by putRow
	id      section.RowID
	idBytes [rowIDBytes]byte // id in the encoding that the trees store
	oldID   section.RowID
	// rowExists is true if a row with the same primary key exists. oldID is then its ID.
	rowExists bool
	err       error
}

// indexTree is the state of one index during a write. Exactly one of tree and fixed is set.
type indexTree struct {
	tree        *btree.Tree
	fixed       *btree.FixedTree
	key, oldKey []byte // keys of the new and the replaced row, without the row ID suffix of a non-unique index
}

// startWrite opens the table's sections and trees in tx, which creates them on the first write.
func (t *Table) startWrite(tx *storage.WriteTx) *writeOp {
	w := &t.writeState
	w.tx = tx
	w.row, w.keyBuf, w.rowExists, w.err = w.row[:0], w.keyBuf[:0], false, nil
	w.rows, w.err = tx.WriteSections(t.sectionsName)
	if w.err == nil {
		w.primary, w.err = tx.WriteTree(t.primary.tree)
	}
	for i := range t.indexes {
		if w.err != nil {
			return w
		}
		w.trees[i] = indexTree{}
		if t.indexes[i].Uint64 {
			w.trees[i].fixed, w.err = tx.WriteFixedTree(t.indexes[i].tree, rowIDBytes)
		} else {
			w.trees[i].tree, w.err = tx.WriteTree(t.indexes[i].tree)
		}
	}
	return w
}

// encodeRow copies the fields into a new row. It must run before the first write, which may move
// the pages that some fields point into.
func (w *writeOp) encodeRow(fields [][]byte) {
	if w.err != nil {
		return
	}
	t := w.table
	if len(fields) != t.schema.Fields { // not an Assert, whose arguments would be allocated for every row
		panic(fmt.Sprintf("BUG: table %q: row with %d fields, want %d", t.schema.Name, len(fields), t.schema.Fields))
	}
	size := row.HeaderBytes
	for _, f := range fields {
		size += len(f) + binary.MaxVarintLen32
	}
	if size > row.BytesMax {
		w.err = fault.Errorf(fault.TooLarge,
			"table %q: a row of %d bytes exceeds the limit of %d",
			t.schema.Name, size, row.BytesMax)
		return
	}
	if size > cap(w.row) {
		memory.CollectBefore(int64(size))
	}
	w.row = row.Append(w.row, t.schema.Kind, fields...)
}

// buildKeys computes the new row's key in each index.
func (w *writeOp) buildKeys(fields [][]byte) {
	if w.err != nil {
		return
	}
	w.key = w.buildKey(&w.table.primary, fields)
	for i := range w.table.indexes {
		w.trees[i].key = w.buildKey(&w.table.indexes[i], fields)
	}
}

// buildKey returns the key in ix of a row with the given fields. A single-field key is returned
// without copying.
func (w *writeOp) buildKey(ix *index, fields [][]byte) []byte {
	key := fields[ix.Fields[0]]
	if len(ix.Fields) > 1 {
		start := len(w.keyBuf)
		for _, f := range ix.Fields {
			w.keyBuf = append(w.keyBuf, fields[f]...)
		}
		key = w.keyBuf[start:len(w.keyBuf):len(w.keyBuf)]
	}
	key = ix.storedKey(key)
	limit := KeyBytesMax
	if ix.allowsDuplicates() {
		limit -= rowIDBytes
	}
	if len(key) > limit {
		w.err = fault.Errorf(fault.TooLarge,
			"table %q: a key of %d bytes for index %q exceeds the limit of %d",
			w.table.schema.Name, len(key), ix.Name, limit)
	}
	if len(key) == 0 || ix.Uint64 && len(key) != 8 {
		panic(fmt.Sprintf("BUG: table %q: key of %d bytes for the index %q, want at least 1, or 8 if Uint64", w.table.schema.Name, len(key), ix.Name))
	}
	return key
}

// findOld looks up the primary key. If a row exists, it records the row's ID and its keys in the
// secondary indexes.
func (w *writeOp) findOld() {
	if w.err != nil {
		return
	}
	value, ok, err := w.primary.Get(w.key)
	if err != nil || !ok {
		w.err = err
		return
	}
	w.oldID, w.err = w.table.decodeRowID(&w.table.primary, w.key, value)
	if w.err != nil {
		return
	}
	var old Row
	if w.err = w.table.loadRow(rowReader{View: w.rows.View, tx: w.tx}, w.oldID, &old); w.err != nil {
		return
	}
	w.rowExists = true
	for i := range w.table.indexes {
		w.trees[i].oldKey = w.copyKey(&w.table.indexes[i], &old)
	}
}

// copyKey returns a stored row's key in ix, copied out of its page.
func (w *writeOp) copyKey(ix *index, row *Row) []byte {
	start := len(w.keyBuf)
	w.keyBuf = ix.appendKey(w.keyBuf, row)
	return w.keyBuf[start:len(w.keyBuf):len(w.keyBuf)]
}

// store writes the row and its index entries.
func (w *writeOp) store() {
	w.checkUnique()
	w.putRow()
	w.putPrimaryEntry()
	w.putSecondaryEntries()
}

// checkUnique fails the write if another row has the same key in a unique index.
func (w *writeOp) checkUnique() {
	for i := range w.trees {
		ix, tree := &w.table.indexes[i], &w.trees[i]
		if w.err != nil {
			return
		}
		if ix.allowsDuplicates() || ix.uniqueImplied || w.rowExists && bytes.Equal(tree.key, tree.oldKey) {
			continue
		}
		exists, err := tree.has(tree.key)
		if err == nil && exists {
			err = &DuplicateKeyError{Table: w.table.schema.Name, Index: ix.Name, Key: bytes.Clone(tree.key)}
		}
		w.err = err
	}
}

// putRow writes the row. A replaced row keeps its ID if the new one fits in its page.
func (w *writeOp) putRow() {
	if w.err != nil {
		return
	}
	if w.rowExists {
		w.id, w.err = w.rows.Replace(w.oldID, w.row)
	} else {
		w.id, w.err = w.rows.Insert(w.row)
	}
	if w.err != nil {
		w.err = fmt.Errorf("write row of table %q: %w", w.table.schema.Name, w.err)
	}
	binary.BigEndian.PutUint64(w.idBytes[:], uint64(w.id))
}

// putPrimaryEntry points the primary key at the new row, unless that row has kept the ID of the row
// that it replaced.
func (w *writeOp) putPrimaryEntry() {
	if w.err == nil && !(w.rowExists && w.id == w.oldID) {
		w.err = w.primary.Put(w.key, w.idBytes[:])
	}
}

// putSecondaryEntries updates every secondary index from the old row to the new one. If the row has
// moved but kept its key, the entry of a unique index is simply overwritten. A non-unique index has
// the row ID in its key, so the old entry must be removed.
func (w *writeOp) putSecondaryEntries() {
	for i := range w.trees {
		ix, tree := &w.table.indexes[i], &w.trees[i]
		sameKey := w.rowExists && bytes.Equal(tree.key, tree.oldKey)
		if w.err != nil || sameKey && w.id == w.oldID {
			continue
		}
		// The new entry comes first. If the old one is alone on its page, each update of the row would
		// otherwise free that page and allocate another.
		w.putEntry(ix, tree)
		if w.rowExists && (!sameKey || ix.allowsDuplicates()) {
			w.removeEntry(ix, tree)
		}
	}
}

// putEntry adds the new row's entry, under the key tree.key, to a secondary index.
func (w *writeOp) putEntry(ix *index, tree *indexTree) {
	if w.err != nil {
		return
	}
	switch {
	case ix.Uint64:
		w.err = tree.fixed.Put(binary.BigEndian.Uint64(tree.key), w.idBytes[:])
	case ix.Unique:
		w.err = tree.tree.Put(tree.key, w.idBytes[:])
	default:
		w.err = tree.tree.Put(w.keyWithRowID(tree.key, w.id), nil)
	}
}

// removeEntry removes the old row's entry from tree.
func (w *writeOp) removeEntry(ix *index, tree *indexTree) {
	if w.err != nil {
		return
	}
	var found bool
	switch {
	case ix.Uint64:
		found, w.err = tree.fixed.Delete(binary.BigEndian.Uint64(tree.oldKey))
	case ix.Unique:
		found, w.err = tree.tree.Delete(tree.oldKey)
	default:
		found, w.err = tree.tree.Delete(w.keyWithRowID(tree.oldKey, w.oldID))
	}
	if w.err == nil && !found {
		w.err = storage.ReportCorruption(w.tx, &CorruptIndexError{
			Table: w.table.schema.Name, Index: ix.Name, Key: bytes.Clone(tree.oldKey), Reason: "the row's entry is missing",
		})
	}
}

// keyWithRowID returns key followed by the row ID, as stored in a non-unique index.
func (w *writeOp) keyWithRowID(key []byte, id section.RowID) []byte {
	start := len(w.keyBuf)
	w.keyBuf = append(w.keyBuf, key...)
	w.keyBuf = binary.BigEndian.AppendUint64(w.keyBuf, uint64(id))
	return w.keyBuf[start:]
}

func (w *writeOp) deleteSecondaryEntries() {
	if !w.rowExists {
		return
	}
	for i := range w.trees {
		w.removeEntry(&w.table.indexes[i], &w.trees[i])
	}
}

func (w *writeOp) deletePrimaryEntry() {
	if w.err == nil && w.rowExists {
		_, w.err = w.primary.Delete(w.key)
	}
}

func (w *writeOp) deleteRow() {
	if w.err == nil && w.rowExists {
		w.err = w.rows.Delete(w.oldID)
	}
}

// finish drops all references to the transaction and to the caller's memory, and returns the first
// error.
func (w *writeOp) finish() error {
	w.rows, w.primary, w.key = nil, nil, nil
	w.tx = nil
	clear(w.trees)
	if cap(w.row) > scratchBytesMax {
		w.row = nil
	}
	return w.err
}

// has reports whether a unique index contains key.
func (t *indexTree) has(key []byte) (ok bool, err error) {
	if t.fixed != nil {
		_, ok, err = t.fixed.Get(binary.BigEndian.Uint64(key))
	} else {
		_, ok, err = t.tree.Get(key)
	}
	return ok, err
}
