package table

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// Sequence iterates over the rows of a table in the order of a Uint64 index. It is meant for
// callers that merge several tables by key: Peek shows the next key of each table, and Take yields
// the rows of one table up to a given key. Only Take reads rows, and none beyond that key.
//
// Rows point into pages, and the table must not be modified while the Sequence is in use.
type Sequence struct {
	table  *Table
	index  *index
	rows   rowReader
	cursor btree.FixedCursor
}

// Sequence returns a Sequence of the rows whose keys in a Uint64 index are at least startKey.
func (t *Table) Sequence(tx storage.Tx, index string, startKey uint64) (s Sequence, err error) {
	s.table, s.index = t, t.mustFindIndex(index)
	tree, ok := tx.FixedTree(s.index.tree)
	if !ok {
		return s, nil
	}
	s.rows, s.cursor = t.sections(tx), tree.Cursor()
	s.cursor.Seek(startKey)
	return s, s.cursor.Err()
}

// Peek returns the key of the next row without consuming it, or false if there is none.
func (s *Sequence) Peek() (key uint64, ok bool) {
	if !s.cursor.Valid() {
		return 0, false
	}
	return s.cursor.Key(), true
}

// Take yields the remaining rows whose keys are at most lastKey, together with their keys. The key
// that accompanies an error has no meaning. Take returns false if yield returned false, or after it
// has yielded an error. The Sequence must not be used after that.
func (s *Sequence) Take(lastKey uint64, yield func(key uint64, row Row, err error) bool) (more bool) {
	var keys [section.BatchMax]uint64 // keys of the batch being yielded
	i := 0
	more = true
	yieldWithKey := func(row Row, err error) bool {
		more = yield(keys[min(i, len(keys)-1)], row, err) && err == nil
		i++
		return more
	}
	s.table.yieldRows(s.rows, yieldWithKey, func(ids []section.RowID) (n int, err error) {
		for i = 0; n < len(ids) && s.cursor.Valid() && s.cursor.Key() <= lastKey; s.cursor.Next() {
			value := s.cursor.Value()
			if len(value) != rowIDBytes {
				return n, s.table.badRowIDError(s.index, binary.BigEndian.AppendUint64(nil, s.cursor.Key()))
			}
			keys[n], ids[n] = s.cursor.Key(), section.RowID(binary.BigEndian.Uint64(value))
			n++
		}
		return n, s.cursor.Err()
	})
	return more
}

// CountFrom counts the rows whose keys in a Uint64 index are at least startKey. It reads only the
// index, about one page per few hundred rows.
func (t *Table) CountFrom(tx storage.Tx, index string, startKey uint64) (int64, error) {
	tree, ok := tx.FixedTree(t.mustFindIndex(index).tree)
	if !ok {
		return 0, nil
	}
	c := tree.Cursor()
	c.Seek(startKey)
	n := c.CountRemaining()
	return int64(n), c.Err()
}
