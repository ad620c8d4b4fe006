package table

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// Ascend yields rows in ascending order of an index ("" names the primary index), starting with the
// first row whose key is at least startKey, or with the first row if startKey is nil. Rows point
// into pages. The sequence stops at the first error.
//
// In a write transaction, the table must not be modified during the iteration.
func (t *Table) Ascend(tx storage.Tx, index string, startKey []byte) iter.Seq2[Row, error] {
	return t.scan(tx, t.mustFindIndex(index), scanSpec{startKey: startKey})
}

// AscendPrefix is like Ascend, for the rows whose keys start with prefix.
func (t *Table) AscendPrefix(tx storage.Tx, index string, prefix []byte) iter.Seq2[Row, error] {
	ix := t.mustFindIndex(index)
	invariant.Assert(!ix.Uint64, "table %q: AscendPrefix with the Uint64 index %q", t.schema.Name, index)
	prefix = ix.storedKey(prefix)
	return t.scan(tx, ix, scanSpec{startKey: prefix, prefix: prefix})
}

// Descend is like Ascend in descending order. It starts with the last row whose key is at most
// startKey, or with the last row if startKey is nil. In a non-unique index, it includes all rows
// whose key equals startKey.
func (t *Table) Descend(tx storage.Tx, index string, startKey []byte) iter.Seq2[Row, error] {
	return t.scan(tx, t.mustFindIndex(index), scanSpec{startKey: startKey, descending: true})
}

// DescendWithOffset is like Descend, but omits the first skipCount rows. It skips their index
// entries without reading the rows.
func (t *Table) DescendWithOffset(tx storage.Tx, index string, startKey []byte, skipCount int) iter.Seq2[Row, error] {
	return t.scan(tx, t.mustFindIndex(index), scanSpec{startKey: startKey, descending: true, skip: skipCount})
}

// AscendPrefixFrom is like Ascend, but ends before the first key without prefix, whose row it does not read.
func (t *Table) AscendPrefixFrom(tx storage.Tx, index string, prefix, startKey []byte) iter.Seq2[Row, error] {
	return t.scanTree(tx, t.mustFindIndex(index), scanSpec{startKey: startKey, prefix: prefix})
}

// DescendPrefixFrom is like DescendWithOffset, and ends as AscendPrefixFrom does.
func (t *Table) DescendPrefixFrom(tx storage.Tx, index string, prefix, startKey []byte, skipCount int) iter.Seq2[Row, error] {
	return t.scanTree(tx, t.mustFindIndex(index), scanSpec{startKey: startKey, prefix: prefix, descending: true, skip: skipCount})
}

// scanSpec describes the range and direction of an index scan.
type scanSpec struct {
	startKey   []byte // nil starts at the first entry in scan order
	prefix     []byte // required prefix of all keys; never set for a Uint64 index
	descending bool
	skip       int // number of entries to skip at the start
}

func (t *Table) scan(tx storage.Tx, ix *index, spec scanSpec) iter.Seq2[Row, error] {
	if ix.Uint64 {
		return t.scanFixed(tx, ix, spec)
	}
	return t.scanTree(tx, ix, spec)
}

// scanTree scans an index that is stored in a btree.Tree, that is, any index but a Uint64 one.
func (t *Table) scanTree(tx storage.Tx, ix *index, spec scanSpec) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		tree, ok := tx.Tree(ix.tree)
		if !ok {
			return
		}
		c := tree.Cursor()
		more := spec.seek(ix, &c) && (spec.skip == 0 || c.Skip(spec.skip, spec.direction()))
		var entries [section.BatchMax]btree.Pair
		t.yieldRows(t.sections(tx), yield, func(ids []section.RowID) (n int, err error) {
			for n < len(ids) && more {
				for _, e := range entries[:c.NextBatch(entries[:len(ids)-n], spec.direction())] {
					key, value := ix.split(e.Key, e.Value)
					if len(spec.prefix) > 0 && !bytes.HasPrefix(key, spec.prefix) {
						more = false
						return n, nil
					}
					if ids[n], err = t.decodeRowID(ix, key, value); err != nil {
						return n, err
					}
					n++
				}
				more = spec.step(&c)
			}
			return n, c.Err()
		})
	}
}

// direction returns 1 for an ascending scan and -1 for a descending one.
func (s *scanSpec) direction() int {
	if s.descending {
		return -1
	}
	return 1
}

// seek positions c on the first entry of the scan.
func (s *scanSpec) seek(ix *index, c *btree.Cursor) bool {
	switch {
	case s.descending && s.startKey == nil:
		return c.Last()
	case s.descending:
		return s.seekDescending(ix, c)
	case len(s.startKey) == 0:
		return c.First()
	}
	return c.Seek(s.startKey)
}

// seekDescending positions c on the last entry whose key is at most s.startKey.
func (s *scanSpec) seekDescending(ix *index, c *btree.Cursor) bool {
	last := s.startKey
	if ix.allowsDuplicates() {
		// Append a suffix that sorts after every row ID.
		last = append(bytes.Clone(s.startKey), 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff)
	}
	if c.Seek(last) && bytes.Equal(c.Key(), last) {
		return true
	}
	return c.Err() == nil && c.Prev()
}

func (s *scanSpec) step(c *btree.Cursor) bool {
	if s.descending {
		return c.Prev()
	}
	return c.Next()
}

// split separates an entry's key from its row ID. The ID is a suffix of the key in a non-unique
// index, and the value otherwise.
func (ix *index) split(key, value []byte) (indexKey, id []byte) {
	if !ix.allowsDuplicates() || len(key) < rowIDBytes {
		return key, value
	}
	return key[:len(key)-rowIDBytes], key[len(key)-rowIDBytes:]
}

// scanFixed scans a Uint64 index, which is stored in a btree.FixedTree.
func (t *Table) scanFixed(tx storage.Tx, ix *index, spec scanSpec) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		tree, ok := tx.FixedTree(ix.tree)
		if !ok {
			return
		}
		c := tree.Cursor()
		more := spec.seekFixed(&c) && (spec.skip == 0 || c.Skip(spec.skip, spec.direction()))
		t.yieldRows(t.sections(tx), yield, func(ids []section.RowID) (n int, err error) {
			for ; n < len(ids) && more; more = spec.stepFixed(&c) {
				value := c.Value()
				if len(value) != rowIDBytes {
					return n, t.badRowIDError(ix, binary.BigEndian.AppendUint64(nil, c.Key()))
				}
				ids[n] = section.RowID(binary.BigEndian.Uint64(value))
				n++
			}
			return n, c.Err()
		})
	}
}

// seekFixed positions c on the first entry of the scan.
func (s *scanSpec) seekFixed(c *btree.FixedCursor) bool {
	if s.startKey == nil {
		if s.descending {
			return c.Last()
		}
		return c.First()
	}
	from := binary.BigEndian.Uint64(s.startKey)
	found := c.Seek(from)
	if !s.descending || found && c.Key() == from {
		return found
	}
	return c.Err() == nil && c.Prev()
}

func (s *scanSpec) stepFixed(c *btree.FixedCursor) bool {
	if s.descending {
		return c.Prev()
	}
	return c.Next()
}

// loadEntryRow returns the row that an entry of ix points to.
func (t *Table) loadEntryRow(rows rowReader, ix *index, key, value []byte) (row Row, err error) {
	id, err := t.decodeRowID(ix, key, value)
	if err == nil {
		err = t.loadRow(rows, id, &row)
	}
	return row, err
}

// RowAfter returns the row that AscendPrefixFrom would yield after skip others, which it does not read.
func (t *Table) RowAfter(tx storage.Tx, index string, prefix, startKey []byte, skip int) (_ Row, ok bool, _ error) {
	for row, err := range t.scanTree(tx, t.mustFindIndex(index), scanSpec{startKey: startKey, prefix: prefix, skip: skip}) {
		return row, err == nil, err
	}
	return Row{}, false, nil
}
