package table

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// Check verifies the whole table and yields every inconsistency: rows that fail their checksum,
// index entries that point to no row or to a row with a different key, and rows missing from an
// index. It continues after each problem.
//
// It does not verify the internal structure of trees and sections; storage.Check does that.
func (t *Table) Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{table: t, tx: tx, yield: yield}
		if c.isConsistent() {
			return
		}
		c.checkRows()
		c.checkOrphans()
		for i := range t.indexes {
			c.checkEntries(&t.indexes[i])
		}
	}
}

// checker holds the state of one call to Check.
type checker struct {
	table   *Table
	tx      storage.Tx
	yield   func(error) bool
	stopped bool
	key     []byte
}

func (c *checker) report(err error) {
	if err != nil && !c.stopped {
		c.stopped = !c.yield(err)
	}
}

// checkRows visits each row through the primary index, and checks that every secondary index has an
// entry for it.
func (c *checker) checkRows() {
	ix := &c.table.primary
	for e := range c.walk(ix) {
		row, ok := c.loadVerifiedRow(ix, e)
		for i := range c.table.indexes {
			if ok {
				c.report(c.checkHasEntry(&c.table.indexes[i], e.id, &row))
			}
		}
	}
}

// checkOrphans visits each row in the sections, and checks that the primary index has an entry for
// it.
func (c *checker) checkOrphans() {
	rows, ok := c.tx.Sections(c.table.sectionsName)
	if !ok {
		return
	}
	for r, err := range rows.Rows() {
		if c.stopped {
			return
		}
		var row Row
		if err == nil {
			err = c.table.parseRow(r.ID, r.Data, &row)
		}
		if err == nil {
			err = c.checkHasEntry(&c.table.primary, binary.BigEndian.AppendUint64(nil, uint64(r.ID)), &row)
		}
		c.report(err)
	}
}

// checkEntries checks that each entry of a secondary index points to a row that has the entry's key
// and is also in the primary index.
func (c *checker) checkEntries(ix *index) {
	for e := range c.walk(ix) {
		row, ok := c.loadVerifiedRow(ix, e)
		if ok {
			c.report(c.checkHasEntry(&c.table.primary, e.id, &row))
		}
	}
}

// loadVerifiedRow loads and verifies the row that an entry points to, and checks that it has the
// entry's key.
func (c *checker) loadVerifiedRow(ix *index, e entry) (row Row, ok bool) {
	row, err := c.table.loadEntryRow(c.table.sections(c.tx), ix, e.key, e.id)
	if err != nil {
		c.report(fmt.Errorf("index %q, key %q: %w", ix.Name, e.key, err))
		return row, false
	}
	c.key = ix.appendKey(c.key[:0], &row)
	if !bytes.Equal(c.key, e.key) {
		c.report(c.indexError(ix, e.key, fmt.Sprintf("points to a row whose key is %q", c.key)))
		return row, false
	}
	return row, true
}

// checkHasEntry checks that ix has an entry that points to row, whose encoded ID is id.
func (c *checker) checkHasEntry(ix *index, id []byte, row *Row) error {
	c.key = ix.appendKey(c.key[:0], row)
	n := len(c.key)
	if ix.allowsDuplicates() {
		c.key = append(c.key, id...)
	}
	value, ok, err := ix.lookup(c.tx, c.key)
	switch {
	case err != nil:
		return err
	case !ok:
		return c.indexError(ix, c.key[:n], "the row's entry is missing")
	case !ix.allowsDuplicates() && !bytes.Equal(value, id):
		return c.indexError(ix, c.key[:n], "the row's entry points to another row")
	}
	return nil
}

func (c *checker) indexError(ix *index, key []byte, reason string) error {
	return &CorruptIndexError{Table: c.table.schema.Name, Index: ix.Name, Key: bytes.Clone(key), Reason: reason}
}

// isConsistent is the fast path of Check: it reports whether the table has no problems. It avoids
// index lookups, which would dominate the running time.
//
// If the entries of an index are distinct and each points to a row with the entry's key, then no
// two entries point to the same row. If there are also as many entries as rows, every row has its
// entry. When isConsistent returns false, Check finds the specific problems with lookups.
func (c *checker) isConsistent() bool {
	rowCount, valid := 0, true
	if sections, ok := c.tx.Sections(c.table.sectionsName); ok {
		for _, err := range sections.Rows() {
			rowCount++
			valid = valid && err == nil
		}
	}
	valid = valid && c.isOneToOne(&c.table.primary, rowCount)
	for i := range c.table.indexes {
		valid = valid && c.isOneToOne(&c.table.indexes[i], rowCount)
	}
	return valid
}

// isOneToOne reports whether ix has exactly rowCount entries, in strictly ascending order, each
// pointing to a valid row with the entry's key.
func (c *checker) isOneToOne(ix *index, rowCount int) bool {
	verifier := batchVerifier{checker: c, index: ix, rows: c.table.sections(c.tx)}
	verifier.batch = c.table.batchPool.Get().(*section.Batch)
	defer c.table.batchPool.Put(verifier.batch)
	savedYield := c.yield
	defer func() { c.yield = savedYield }()
	// An error from the walk only marks the index as failed; the slow path will report it.
	c.yield = func(error) bool { verifier.failed = true; return true }
	for e := range c.walk(ix) {
		if verifier.add(e); verifier.failed {
			return false
		}
	}
	verifier.flush()
	return !verifier.failed && verifier.entryCount == rowCount
}

// batchVerifier verifies the entries of an index in batches, because fetching rows in batches is
// several times faster.
type batchVerifier struct {
	checker *checker
	index   *index
	rows    rowReader
	batch   *section.Batch

	last []byte // key of the previous entry, including the row ID in a non-unique index
	keys []byte // concatenated keys of the entries in the batch
	// keyEnds holds, for each entry in the batch, the offset in keys at which its key ends.
	keyEnds    [section.BatchMax]int
	batchLen   int // number of entries in the batch
	entryCount int // total number of entries
	failed     bool
}

// add checks that e sorts after the previous entry, and adds it to the batch, which it flushes when
// it is full.
func (v *batchVerifier) add(e entry) {
	if len(e.id) != rowIDBytes {
		v.failed = true
		return
	}
	v.checker.key = append(v.checker.key[:0], e.key...)
	if v.index.allowsDuplicates() {
		v.checker.key = append(v.checker.key, e.id...)
	}
	if v.entryCount > 0 && bytes.Compare(v.checker.key, v.last) <= 0 {
		v.failed = true
	}
	v.last = append(v.last[:0], v.checker.key...)
	v.keys = append(v.keys, e.key...)
	v.batch.IDs[v.batchLen] = section.RowID(binary.BigEndian.Uint64(e.id))
	v.keyEnds[v.batchLen] = len(v.keys)
	v.batchLen++
	v.entryCount++
	if v.batchLen == v.rows.BatchSize() {
		v.flush()
	}
}

// flush fetches and verifies the rows of the current batch, and empties it.
func (v *batchVerifier) flush() {
	fetched, err := v.rows.GetBatch(v.batch, v.batchLen)
	v.failed = v.failed || err != nil
	keyStart := 0
	for i, b := range v.batch.Rows[:fetched] {
		var row Row
		if v.checker.table.parseRow(v.batch.IDs[i], b, &row) != nil || row.Verify() != nil {
			v.failed = true
			return
		}
		v.checker.key = v.index.appendKey(v.checker.key[:0], &row)
		if !bytes.Equal(v.checker.key, v.keys[keyStart:v.keyEnds[i]]) {
			v.failed = true
		}
		keyStart = v.keyEnds[i]
	}
	v.batchLen, v.keys = 0, v.keys[:0]
}

// entry is an entry of any kind of index: its key without the row ID, and the encoded row ID.
type entry struct{ key, id []byte }

// walk yields the entries of ix in order, without loading their rows.
func (c *checker) walk(ix *index) iter.Seq[entry] {
	if ix.Uint64 {
		return c.walkFixed(ix)
	}
	return func(yield func(entry) bool) {
		tree, ok := c.tx.Tree(ix.tree)
		if !ok {
			return
		}
		cur := tree.Cursor()
		for ok := cur.First(); ok && !c.stopped; ok = cur.Next() {
			key, id := ix.split(cur.Key(), cur.Value())
			if !yield(entry{key, id}) {
				return
			}
		}
		c.report(cur.Err())
	}
}

// walkFixed implements walk for a Uint64 index, whose keys it yields as 8 big-endian bytes.
func (c *checker) walkFixed(ix *index) iter.Seq[entry] {
	return func(yield func(entry) bool) {
		tree, ok := c.tx.FixedTree(ix.tree)
		if !ok {
			return
		}
		cur := tree.Cursor()
		for ok := cur.First(); ok && !c.stopped; ok = cur.Next() {
			if !yield(entry{binary.BigEndian.AppendUint64(nil, cur.Key()), cur.Value()}) {
				return
			}
		}
		c.report(cur.Err())
	}
}
