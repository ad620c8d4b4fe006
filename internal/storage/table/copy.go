package table

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// Part returns a storage.Part that copies the table into another environment; see storage.Copy.
// Rows are copied unchanged, and get new IDs.
//
// The rows are copied first, in the order of one index, called the leading index, which is built
// along with them. Each other index is then copied in its own order: an entry leads to its row in
// the source, and that row's leading key leads to its ID in the copy. No per-row state is needed,
// however large the table is, and every tree is filled in key order, which produces full pages.
func (t *Table) Part() storage.Part {
	p := &tableCopier{table: t, leading: &t.primary}
	for i := range t.indexes {
		// A Uint64 index usually follows the order of writes, so rows that were adjacent stay
		// adjacent.
		if t.indexes[i].Uint64 {
			p.leading = &t.indexes[i]
			break
		}
	}
	p.order = append(p.order, p.leading)
	for _, ix := range t.allIndexes() {
		if ix != p.leading {
			p.order = append(p.order, ix)
		}
	}
	return p
}

// allIndexes returns all indexes, starting with the primary one.
func (t *Table) allIndexes() []*index {
	list := []*index{&t.primary}
	for i := range t.indexes {
		list = append(list, &t.indexes[i])
	}
	return list
}

// tableCopier is the storage.Part of a table. It holds the progress of the copy between batches.
type tableCopier struct {
	table   *Table
	leading *index
	order   []*index // the leading index comes first
	done    int      // number of indexes in order that are completely copied
	last    []byte   // tree key of the last entry copied from the current index; nil before the first
	key     []byte   // scratch buffer for keys
}

// Names returns the names of the table's sections and index trees.
func (c *tableCopier) Names() []string {
	names := []string{c.table.rows}
	for _, ix := range c.order {
		names = append(names, ix.tree)
	}
	return names
}

// Entries returns the total number of entries in all indexes.
func (c *tableCopier) Entries(from storage.Tx) (n uint64) {
	for _, ix := range c.order {
		n += ix.entries(from)
	}
	return n
}

// Copy copies index entries, and the rows of the leading index, until the batch is full.
func (c *tableCopier) Copy(b *storage.Batch) (done bool, err error) {
	for c.done < len(c.order) {
		s, err := c.begin(b)
		if err != nil {
			return false, err
		}
		ended, err := s.run()
		if err != nil {
			return false, fmt.Errorf("index %q: %w", s.ix.Name, err)
		}
		if !ended {
			return false, nil
		}
		c.done++
		c.last = nil
	}
	return true, c.checkCounts(b.From)
}

// checkCounts returns an error unless every index has exactly one entry per row. Otherwise the copy
// would silently lack rows or entries.
func (c *tableCopier) checkCounts(from storage.Tx) error {
	rows := c.table.sections(from).State().Rows
	for _, ix := range c.order {
		if n := ix.entries(from); n != rows {
			return &CorruptIndexError{
				Table: c.table.schema.Name, Index: ix.Name, Reason: fmt.Sprintf("it has %d entries for %d rows", n, rows),
			}
		}
	}
	return nil
}

// entryCount returns the number of entries in the index.
func (ix *index) entries(tx storage.Tx) uint64 {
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
	from  section.View
	to    *section.Sections
	tree  indexTree // the tree of ix in the destination
}

// beginIndex opens the structures needed to copy the current index. It creates them in the
// destination even if they will stay empty.
func (c *tableCopier) begin(b *storage.Batch) (*indexCopier, error) {
	s := &indexCopier{tableCopier: c, batch: b, ix: c.order[c.done], from: c.table.sections(b.From)}
	var err error
	if s.to, err = b.To.WriteSections(c.table.rows); err != nil {
		return nil, err
	}
	if s.ix.Uint64 {
		s.tree.fixed, err = b.To.WriteFixedTree(s.ix.tree, rowIDBytes)
	} else {
		s.tree.tree, err = b.To.WriteTree(s.ix.tree)
	}
	return s, err
}

// run copies entries until the batch is full or the index ends. ended reports whether the index is
// complete.
func (i *indexCopier) run() (ended bool, err error) {
	if i.ix.Uint64 {
		return i.runFixed()
	}
	tree, ok := i.batch.From.Tree(i.ix.tree)
	if !ok {
		return true, nil
	}
	c := tree.Cursor()
	for ok := i.resume(&c); ok; ok = c.Next() {
		key, id := i.ix.split(c.Key(), c.Value())
		if err := i.copyEntry(key, id); err != nil {
			return false, err
		}
		if i.batch.Full() {
			i.last = append(i.last[:0], c.Key()...)
			return false, nil
		}
	}
	return true, c.Err()
}

// resume positions cursor on the first entry that has not been copied yet, and reports whether
// there is one.
func (i *indexCopier) resume(c *btree.Cursor) bool {
	if i.last == nil {
		return c.First()
	}
	return c.Seek(i.last) && c.Next()
}

// runFixed implements run for an index stored in a fixed-size tree.
func (i *indexCopier) runFixed() (ended bool, err error) {
	tree, ok := i.batch.From.FixedTree(i.ix.tree)
	if !ok {
		return true, nil
	}
	var key [8]byte
	c := tree.Cursor()
	for ok := i.resumeFixed(&c); ok; ok = c.Next() {
		binary.BigEndian.PutUint64(key[:], c.Key())
		if err := i.copyEntry(key[:], c.Value()); err != nil {
			return false, err
		}
		if i.batch.Full() {
			i.last = append(i.last[:0], key[:]...)
			return false, nil
		}
	}
	return true, c.Err()
}

func (i *indexCopier) resumeFixed(c *btree.FixedCursor) bool {
	if i.last == nil {
		return c.First()
	}
	return c.Seek(binary.BigEndian.Uint64(i.last)) && c.Next()
}

// copyEntry copies the entry for key, which points to the source row with the encoded ID id.
func (i *indexCopier) copyEntry(key, id []byte) error {
	row, err := i.table.loadEntryRow(i.from, i.ix, key, id)
	if err != nil {
		return err
	}
	if i.key = i.ix.appendKey(i.key[:0], &row); !bytes.Equal(i.key, key) {
		return i.corrupt(key, "leads to a row of another key")
	}
	var rowID section.RowID
	if i.ix == i.leading {
		rowID, err = i.copyRow(&row)
	} else {
		rowID, err = i.copiedRowID(&row)
	}
	if err != nil {
		return err
	}
	i.batch.Count()
	return i.put(key, rowID)
}

// copyRow verifies row and inserts it into the destination.
func (i *indexCopier) copyRow(row *Row) (section.RowID, error) {
	if err := row.Verify(); err != nil {
		return 0, err
	}
	return i.to.Insert(row.Bytes())
}

// copiedRowID returns the ID that row received in the destination.
func (i *indexCopier) copiedRowID(row *Row) (section.RowID, error) {
	i.key = i.leading.appendKey(i.key[:0], row)
	value, ok, err := i.leading.lookup(i.batch.To, i.key)
	if err != nil {
		return 0, err
	}
	if !ok {
		return 0, i.corrupt(i.key, "leads to a row that the leading index does not have")
	}
	return i.table.rowID(i.leading, i.key, value)
}

// put adds the entry to the destination's index.
func (i *indexCopier) put(key []byte, id section.RowID) error {
	var idBytes [rowIDBytes]byte
	binary.BigEndian.PutUint64(idBytes[:], uint64(id))
	switch {
	case i.ix.Uint64:
		return i.tree.fixed.Put(binary.BigEndian.Uint64(key), idBytes[:])
	case i.ix.Unique:
		return i.tree.tree.Put(key, idBytes[:])
	default:
		i.key = append(append(i.key[:0], key...), idBytes[:]...)
		return i.tree.tree.Put(i.key, nil)
	}
}

func (i *indexCopier) corrupt(key []byte, reason string) error {
	return &CorruptIndexError{Table: i.table.schema.Name, Index: i.ix.Name, Key: bytes.Clone(key), Reason: reason}
}
