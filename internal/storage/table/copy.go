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
		if t.indexes[i].Uint64 { // usually the order of writes, so rows that were adjacent stay adjacent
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
func (p *tableCopier) Names() []string {
	names := []string{p.table.rows}
	for _, ix := range p.order {
		names = append(names, ix.tree)
	}
	return names
}

// Entries returns the total number of entries in all indexes.
func (p *tableCopier) Entries(from storage.Tx) (n uint64) {
	for _, ix := range p.order {
		n += ix.entries(from)
	}
	return n
}

// Copy copies index entries, and the rows of the leading index, until the batch is full.
func (p *tableCopier) Copy(b *storage.Batch) (done bool, err error) {
	for p.done < len(p.order) {
		s, err := p.begin(b)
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
		p.done++
		p.last = nil
	}
	return true, p.checkCounts(b.From)
}

// checkCounts returns an error unless every index has exactly one entry per row. Otherwise the copy
// would silently lack rows or entries.
func (p *tableCopier) checkCounts(from storage.Tx) error {
	rows := p.table.sections(from).State().Rows
	for _, ix := range p.order {
		if n := ix.entries(from); n != rows {
			return &CorruptIndexError{Table: p.table.schema.Name, Index: ix.Name, Reason: fmt.Sprintf("it has %d entries for %d rows", n, rows)}
		}
	}
	return nil
}

// entries returns the number of entries in the index.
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

// begin opens the structures needed to copy the current index. It creates them in the destination
// even if they will stay empty.
func (p *tableCopier) begin(b *storage.Batch) (*indexCopier, error) {
	s := &indexCopier{tableCopier: p, batch: b, ix: p.order[p.done], from: p.table.sections(b.From)}
	var err error
	if s.to, err = b.To.WriteSections(p.table.rows); err != nil {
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
func (s *indexCopier) run() (ended bool, err error) {
	if s.ix.Uint64 {
		return s.runFixed()
	}
	tree, ok := s.batch.From.Tree(s.ix.tree)
	if !ok {
		return true, nil
	}
	c := tree.Cursor()
	for ok := s.resume(&c); ok; ok = c.Next() {
		key, id := s.ix.split(c.Key(), c.Value())
		if err := s.copyEntry(key, id); err != nil {
			return false, err
		}
		if s.batch.Full() {
			s.last = append(s.last[:0], c.Key()...)
			return false, nil
		}
	}
	return true, c.Err()
}

func (s *indexCopier) resume(c *btree.Cursor) bool {
	if s.last == nil {
		return c.First()
	}
	return c.Seek(s.last) && c.Next()
}

// runFixed implements run for an index stored in a fixed-size tree.
func (s *indexCopier) runFixed() (ended bool, err error) {
	tree, ok := s.batch.From.FixedTree(s.ix.tree)
	if !ok {
		return true, nil
	}
	var key [8]byte
	c := tree.Cursor()
	for ok := s.resumeFixed(&c); ok; ok = c.Next() {
		binary.BigEndian.PutUint64(key[:], c.Key())
		if err := s.copyEntry(key[:], c.Value()); err != nil {
			return false, err
		}
		if s.batch.Full() {
			s.last = append(s.last[:0], key[:]...)
			return false, nil
		}
	}
	return true, c.Err()
}

func (s *indexCopier) resumeFixed(c *btree.FixedCursor) bool {
	if s.last == nil {
		return c.First()
	}
	return c.Seek(binary.BigEndian.Uint64(s.last)) && c.Next()
}

// copyEntry copies the entry for key, which points to the source row with the encoded ID id.
func (s *indexCopier) copyEntry(key, id []byte) error {
	row, err := s.table.loadEntryRow(s.from, s.ix, key, id)
	if err != nil {
		return err
	}
	if s.key = s.ix.appendKey(s.key[:0], &row); !bytes.Equal(s.key, key) {
		return s.corrupt(key, "leads to a row of another key")
	}
	var rowID section.RowID
	if s.ix == s.leading {
		rowID, err = s.copyRow(&row)
	} else {
		rowID, err = s.copiedRowID(&row)
	}
	if err != nil {
		return err
	}
	s.batch.Count()
	return s.put(key, rowID)
}

// copyRow verifies row and inserts it into the destination.
func (s *indexCopier) copyRow(row *Row) (section.RowID, error) {
	if err := row.Verify(); err != nil {
		return 0, err
	}
	return s.to.Insert(row.Bytes())
}

// copiedRowID returns the ID that row received in the destination.
func (s *indexCopier) copiedRowID(row *Row) (section.RowID, error) {
	s.key = s.leading.appendKey(s.key[:0], row)
	value, ok, err := s.leading.lookup(s.batch.To, s.key)
	if err != nil {
		return 0, err
	}
	if !ok {
		return 0, s.corrupt(s.key, "leads to a row that the leading index does not have")
	}
	return s.table.rowID(s.leading, s.key, value)
}

// put adds the entry to the destination's index.
func (s *indexCopier) put(key []byte, id section.RowID) error {
	var idBytes [rowIDBytes]byte
	binary.BigEndian.PutUint64(idBytes[:], uint64(id))
	switch {
	case s.ix.Uint64:
		return s.tree.fixed.Put(binary.BigEndian.Uint64(key), idBytes[:])
	case s.ix.Unique:
		return s.tree.tree.Put(key, idBytes[:])
	default:
		s.key = append(append(s.key[:0], key...), idBytes[:]...)
		return s.tree.tree.Put(s.key, nil)
	}
}

func (s *indexCopier) corrupt(key []byte, reason string) error {
	return &CorruptIndexError{Table: s.table.schema.Name, Index: s.ix.Name, Key: bytes.Clone(key), Reason: reason}
}
