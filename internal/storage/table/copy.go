package table

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Part returns a storage.Part that copies the table into another environment; see storage.Copy.
// Rows are copied unchanged, and get new IDs.
//
// The rows are copied first, in the order of one index, called the leading index, which is built
// along with them. That is the first Uint64 index or, if there is none, the primary index. Each
// other index is then copied in its own order. To find the new row ID for an entry, the copier
// loads the row from the source, computes its key in the leading index, and looks that key up in
// the copy. No per-row state is needed, however large the table is, and every tree is filled in key
// order, which produces full pages.
func (t *Table) Part() storage.Part { return t.RewritingPart(nil) }

// A Rewriter returns the fields for the copy of a row, or nil to keep them. It must not change those
// that are part of a key. The result is used only until the next call.
type Rewriter func(from storage.Tx, r *Row) ([][]byte, error)

// RewritingPart is like Part, but passes each row to rewrite once, unless that is nil.
func (t *Table) RewritingPart(rewrite Rewriter) storage.Part {
	copier := &tableCopier{table: t, rewrite: rewrite, leadingIndex: &t.primary}
	for i := range t.indexes {
		// A Uint64 index usually holds a sequence number such as the etag, and so follows the order
		// of writes. In its order, rows that were adjacent in the source stay adjacent.
		if t.indexes[i].Uint64 {
			copier.leadingIndex = &t.indexes[i]
			break
		}
	}
	copier.order = append(copier.order, copier.leadingIndex)
	for _, ix := range t.allIndexes() {
		if ix != copier.leadingIndex {
			copier.order = append(copier.order, ix)
		}
	}
	return copier
}

// allIndexes returns all indexes, starting with the primary one.
func (t *Table) allIndexes() []*index {
	list := []*index{&t.primary}
	for i := range t.indexes {
		list = append(list, &t.indexes[i])
	}
	return list
}

// tableCopier is the storage.Part of a table. storage.Copy works in batches (storage.Batch), each
// of which is one write transaction in the destination. tableCopier remembers where to continue in
// the next batch.
type tableCopier struct {
	table        *Table
	rewrite      Rewriter
	rewritten    []byte // scratch buffer for rows
	leadingIndex *index
	order        []*index // the indexes in the order in which they are copied; the leading index comes first
	indexesDone  int      // number of indexes, from the start of c.order, that are completely copied
	last         []byte   // tree key of the last entry copied from the current index; nil before the first
	key          []byte   // scratch buffer for keys
}

// Names returns the names of the table's sections and index trees.
func (c *tableCopier) Names() []string {
	names := []string{c.table.sectionsName}
	for _, ix := range c.order {
		names = append(names, ix.tree)
	}
	return names
}

// Entries returns the total number of entries in all indexes.
func (c *tableCopier) Entries(from storage.Tx) (n uint64) {
	for _, ix := range c.order {
		n += ix.entryCount(from)
	}
	return n
}

// Copy copies index entries, and the rows of the leading index, until the batch is full.
func (c *tableCopier) Copy(b *storage.Batch) (done bool, err error) {
	for c.indexesDone < len(c.order) {
		copier, err := c.beginIndex(b)
		if err != nil {
			return false, err
		}
		ended, err := copier.run()
		if err != nil {
			return false, fmt.Errorf("index %q: %w", copier.ix.Name, err)
		}
		if !ended {
			return false, nil
		}
		c.indexesDone++
		c.last = nil
	}
	return true, c.checkCounts(b.From)
}

// checkCounts returns an error unless every index has exactly one entry per row. Otherwise the copy
// would silently lack rows or entries.
func (c *tableCopier) checkCounts(from storage.Tx) error {
	rows := c.table.sections(from).State().Rows
	for _, ix := range c.order {
		if n := ix.entryCount(from); n != rows {
			return &CorruptIndexError{
				Table: c.table.schema.Name, Index: ix.Name, Reason: fmt.Sprintf("it has %d entries for %d rows", n, rows),
			}
		}
	}
	return nil
}

// entryCount returns the number of entries in the index.
func (ix *index) entryCount(tx storage.Tx) uint64 {
	if ix.Uint64 {
		tree, _ := tx.FixedTree(ix.tree)
		return tree.Entries()
	}
	tree, _ := tx.Tree(ix.tree)
	return tree.Entries()
}

// indexCopier copies one index within one batch.
type indexCopier struct {
	*tableCopier
	batch *storage.Batch
	ix    *index
	from  rowReader
	to    *section.Sections
	tree  indexTree // the tree of ix in the destination
}

// beginIndex opens the structures needed to copy the current index. It creates them in the
// destination even if they will stay empty.
func (c *tableCopier) beginIndex(b *storage.Batch) (*indexCopier, error) {
	copier := &indexCopier{tableCopier: c, batch: b, ix: c.order[c.indexesDone], from: c.table.sections(b.From)}
	var err error
	if copier.to, err = b.To.WriteSections(c.table.sectionsName); err != nil {
		return nil, err
	}
	if copier.ix.Uint64 {
		copier.tree.fixed, err = b.To.WriteFixedTree(copier.ix.tree, rowIDBytes)
	} else {
		copier.tree.tree, err = b.To.WriteTree(copier.ix.tree)
	}
	return copier, err
}

// run copies entries until the batch is full or the index ends. ended reports whether the index is
// complete.
func (ic *indexCopier) run() (ended bool, err error) {
	if ic.ix.Uint64 {
		return ic.runFixed()
	}
	tree, ok := ic.batch.From.Tree(ic.ix.tree)
	if !ok {
		return true, nil
	}
	cursor := tree.Cursor()
	for ok := ic.resume(&cursor); ok; ok = cursor.Next() {
		key, id := ic.ix.split(cursor.Key(), cursor.Value())
		if err := ic.copyEntry(key, id); err != nil {
			return false, err
		}
		if ic.batch.Full() {
			ic.last = append(ic.last[:0], cursor.Key()...)
			return false, nil
		}
	}
	return true, cursor.Err()
}

// resume positions cursor on the first entry that has not been copied yet, and reports whether
// there is one.
func (ic *indexCopier) resume(cursor *btree.Cursor) bool {
	if ic.last == nil {
		return cursor.First()
	}
	return cursor.Seek(ic.last) && cursor.Next()
}

// runFixed implements run for an index stored in a fixed-size tree.
func (ic *indexCopier) runFixed() (ended bool, err error) {
	tree, ok := ic.batch.From.FixedTree(ic.ix.tree)
	if !ok {
		return true, nil
	}
	var key [8]byte
	cursor := tree.Cursor()
	for ok := ic.resumeFixed(&cursor); ok; ok = cursor.Next() {
		binary.BigEndian.PutUint64(key[:], cursor.Key())
		if err := ic.copyEntry(key[:], cursor.Value()); err != nil {
			return false, err
		}
		if ic.batch.Full() {
			ic.last = append(ic.last[:0], key[:]...)
			return false, nil
		}
	}
	return true, cursor.Err()
}

func (ic *indexCopier) resumeFixed(cursor *btree.FixedCursor) bool {
	if ic.last == nil {
		return cursor.First()
	}
	return cursor.Seek(binary.BigEndian.Uint64(ic.last)) && cursor.Next()
}

// copyEntry copies the entry for key, which points to the source row with the encoded ID id.
func (ic *indexCopier) copyEntry(key, id []byte) error {
	row, err := ic.table.loadEntryRow(ic.from, ic.ix, key, id)
	if err != nil {
		return err
	}
	if ic.key = ic.ix.appendKey(ic.key[:0], &row); !bytes.Equal(ic.key, key) {
		return ic.indexError(key, "points to a row with another key")
	}
	var rowID section.RowID
	if ic.ix == ic.leadingIndex {
		rowID, err = ic.copyRow(row)
	} else {
		rowID, err = ic.copiedRowID(&row)
	}
	if err != nil {
		return err
	}
	ic.batch.Count()
	return ic.put(key, rowID)
}

// copyRow verifies r and inserts it into the destination.
func (ic *indexCopier) copyRow(r Row) (_ section.RowID, err error) {
	var fields [][]byte
	if err = r.Verify(); err == nil && ic.rewrite != nil {
		fields, err = ic.rewrite(ic.batch.From, &r)
	}
	if err != nil {
		return 0, err
	}
	if fields == nil {
		return ic.to.Insert(r.Bytes())
	}
	ic.rewritten = row.Append(ic.rewritten[:0], r.Kind(), fields...)
	return ic.to.Insert(ic.rewritten)
}

// copiedRowID returns the ID that row received in the destination.
func (ic *indexCopier) copiedRowID(row *Row) (section.RowID, error) {
	ic.key = ic.leadingIndex.appendKey(ic.key[:0], row)
	value, ok, err := ic.leadingIndex.lookup(ic.batch.To, ic.key)
	if err != nil {
		return 0, err
	}
	if !ok {
		return 0, ic.indexError(ic.key, "points to a row missing from the leading index")
	}
	return ic.table.decodeRowID(ic.leadingIndex, ic.key, value)
}

// put adds the entry to the destination's index.
func (ic *indexCopier) put(key []byte, id section.RowID) error {
	var idBytes [rowIDBytes]byte
	binary.BigEndian.PutUint64(idBytes[:], uint64(id))
	switch {
	case ic.ix.Uint64:
		return ic.tree.fixed.Put(binary.BigEndian.Uint64(key), idBytes[:])
	case ic.ix.Unique:
		return ic.tree.tree.Put(key, idBytes[:])
	default:
		ic.key = append(append(ic.key[:0], key...), idBytes[:]...)
		return ic.tree.tree.Put(ic.key, nil)
	}
}

func (ic *indexCopier) indexError(key []byte, reason string) error {
	return &CorruptIndexError{Table: ic.table.schema.Name, Index: ic.ix.Name, Key: bytes.Clone(key), Reason: reason}
}
