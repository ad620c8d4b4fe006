package table

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// Get returns the row with the given primary key, or false if there is none. It does not allocate;
// the row points into a page.
//
// Any error is of kind fault.Corrupt, such as a *CorruptIndexError, or comes from storage. Like every
// read, Get verifies the row's checksum.
func (t *Table) Get(tx storage.Tx, key []byte) (Row, bool, error) {
	return t.get(tx, &t.primary, key)
}

// GetBy returns the row with the given key in a unique index; "" names the primary index. It panics
// if the index is not unique.
func (t *Table) GetBy(tx storage.Tx, index string, key []byte) (Row, bool, error) {
	ix := t.mustFindIndex(index)
	invariant.Assert(!ix.allowsDuplicates(), "table %q: GetBy with the non-unique index %q", t.schema.Name, index)
	return t.get(tx, ix, key)
}

// FirstFrom returns the row with the lowest primary key that is at least key, if that starts with prefix.
// Unlike a scan, it reads no other row.
func (t *Table) FirstFrom(tx storage.Tx, prefix, key []byte) (Row, bool, error) {
	return t.firstOf(tx, &scanSpec{startKey: key, prefix: prefix})
}

// LastUpTo is like FirstFrom for the highest primary key that is at most key.
func (t *Table) LastUpTo(tx storage.Tx, prefix, key []byte) (Row, bool, error) {
	return t.firstOf(tx, &scanSpec{startKey: key, prefix: prefix, descending: true})
}

func (t *Table) firstOf(tx storage.Tx, spec *scanSpec) (Row, bool, error) {
	tree, ok := tx.Tree(t.primary.tree)
	if !ok {
		return Row{}, false, nil
	}
	c := tree.Cursor()
	if !spec.seek(&t.primary, &c) || !bytes.HasPrefix(c.Key(), spec.prefix) {
		return Row{}, false, c.Err()
	}
	row, err := t.loadEntryRow(t.sections(tx), &t.primary, c.Key(), c.Value())
	return row, err == nil, err
}

// LastNumber returns the number in the last eight bytes of the highest key that starts with prefix in a
// unique index, or 0 if there is no such key. prefix must be the rest of the key. It reads no row.
func (t *Table) LastNumber(tx storage.Tx, index string, prefix []byte) (uint64, error) {
	ix := t.mustFindIndex(index)
	if ix.Uint64 {
		tree, ok := tx.FixedTree(ix.tree)
		c := tree.Cursor()
		if !ok || !c.Last() {
			return 0, c.Err()
		}
		return c.Key(), nil
	}
	tree, ok := tx.Tree(ix.tree)
	if !ok {
		return 0, nil
	}
	c := tree.Cursor()
	last := scanSpec{startKey: binary.BigEndian.AppendUint64(bytes.Clone(prefix), math.MaxUint64)}
	if !last.seekDescending(ix, &c) || len(c.Key()) != len(last.startKey) || !bytes.HasPrefix(c.Key(), prefix) {
		return 0, c.Err()
	}
	return binary.BigEndian.Uint64(c.Key()[len(prefix):]), nil
}

// Count returns the number of rows, in constant time.
func (t *Table) Count(tx storage.Tx) uint64 {
	tree, ok := tx.Tree(t.primary.tree)
	if !ok {
		return 0
	}
	return tree.Entries()
}

func (t *Table) get(tx storage.Tx, ix *index, key []byte) (row Row, ok bool, err error) {
	value, ok, err := ix.lookup(tx, key)
	if err != nil || !ok {
		return Row{}, false, err
	}
	id, err := t.decodeRowID(ix, key, value)
	if err != nil {
		return Row{}, false, err
	}
	if err := t.loadRow(t.sections(tx), id, &row); err != nil {
		return Row{}, false, err
	}
	if !ix.matches(&row, key) {
		return Row{}, false, storage.ReportCorruption(tx, corruptRow(t.schema.Name, uint64(id), "it has another key"))
	}
	return row, true, nil
}

// lookup returns the value stored for key in the index. In a unique index, that is an encoded row
// ID. In a non-unique index, key must end with the row ID, and the value is empty.
//
// In a write transaction, lookup prefers the tree's writable handle, which remembers the path to
// the key and so speeds up a following change to it.
func (ix *index) lookup(tx storage.Tx, key []byte) (value []byte, ok bool, err error) {
	if ix.Uint64 {
		invariant.Assert(len(key) == 8, "key of %d bytes for the Uint64 index %q", len(key), ix.Name)
		tree, found := tx.FixedTree(ix.tree)
		if !found {
			return nil, false, nil
		}
		return tree.Get(binary.BigEndian.Uint64(key))
	}
	if len(key) == 0 || len(key) > KeyBytesMax {
		return nil, false, nil // no row can have such a key
	}
	if writeTx, ok := tx.(*storage.WriteTx); ok {
		if tree := writeTx.OpenTree(ix.tree); tree != nil {
			return tree.Get(key)
		}
	}
	tree, found := tx.Tree(ix.tree)
	if !found {
		return nil, false, nil
	}
	return tree.Get(key)
}

// A rowReader reads the rows of a table in one transaction.
type rowReader struct {
	section.View
	tx storage.Tx
}

// sections returns a read-only view of the table's rows.
func (t *Table) sections(tx storage.Tx) rowReader {
	rows, ok := tx.Sections(t.sectionsName)
	if !ok {
		rows = section.NewView(missingSections{table: t.schema.Name}, section.State{})
	}
	return rowReader{View: rows, tx: tx}
}

// missingSections is the page reader of a table whose sections do not exist. Any attempt to read a
// row through it comes from a corrupt index.
type missingSections struct{ table string }

// Page always returns an error of kind fault.Corrupt.
func (s missingSections) Page(storage.PageNo) ([]byte, error) {
	return nil, corruptRow(s.table, 0, "the table has indexes, but no rows")
}

// loadRow sets row to the row with the given ID.
func (t *Table) loadRow(rows rowReader, id section.RowID, row *Row) error {
	b, err := rows.Get(id)
	if err != nil {
		return storage.ReportCorruption(rows.tx, err)
	}
	return t.decodeRow(rows.tx, id, b, row)
}

// decodeRow is like parseRow, but also verifies the checksum, and fails the environment after an error.
func (t *Table) decodeRow(tx storage.Tx, id section.RowID, b []byte, row *Row) (err error) {
	if err := t.parseRow(id, b, row); err != nil {
		return storage.ReportCorruption(tx, err)
	}
	// A writer reads a row several times before it replaces it.
	if _, isWriter := tx.(*storage.WriteTx); !isWriter && len(b) < largeRowBytes {
		err = row.Verify()
	} else {
		err = storage.VerifyOnce(tx, row.Checksum(), row.Verify)
	}
	if err != nil {
		return storage.ReportCorruption(tx, fmt.Errorf("table %q, page %d: %w", t.schema.Name, id.Page(), err))
	}
	return nil
}

// parseRow parses b into row, and checks that it belongs to this table.
func (t *Table) parseRow(id section.RowID, b []byte, row *Row) error {
	reason := row.Parse(b)
	if reason == "" && row.Kind() != t.schema.Kind {
		reason = "a row of another table"
	}
	if reason == "" && row.Fields() != t.schema.Fields {
		reason = "the row has the wrong number of fields"
	}
	if reason != "" {
		return corruptRow(t.schema.Name, uint64(id), reason)
	}
	return nil
}

// decodeRowID decodes value, the row ID that ix stores for key.
func (t *Table) decodeRowID(ix *index, key, value []byte) (section.RowID, error) {
	if len(value) != rowIDBytes {
		return 0, t.badRowIDError(ix, key)
	}
	return section.RowID(binary.BigEndian.Uint64(value)), nil
}

func (t *Table) badRowIDError(ix *index, key []byte) error {
	return &CorruptIndexError{Table: t.schema.Name, Index: ix.Name, Key: bytes.Clone(key), Reason: "the entry has no row ID"}
}

// matches reports whether row has the given key in ix. It accepts any row if the key may be hashed.
func (ix *index) matches(row *Row, key []byte) (ok bool) {
	for _, f := range ix.Fields {
		if key, ok = bytes.CutPrefix(key, row.Field(f)); !ok {
			break
		}
	}
	return ok && len(key) == 0 || ix.HashLongKeys
}

// appendKey appends row's key in ix to dst, without the row ID that follows it in a non-unique
// index.
func (ix *index) appendKey(dst []byte, row *Row) []byte {
	start := len(dst)
	for _, f := range ix.Fields {
		dst = append(dst, row.Field(f)...)
	}
	if ix.HashLongKeys {
		dst = append(dst[:start], ix.storedKey(dst[start:])...)
	}
	return dst
}

// findIndex returns the index with the given name, or nil if there is none. "" names the primary
// index.
func (t *Table) findIndex(name string) *index {
	if name == "" || name == t.primary.Name {
		return &t.primary
	}
	for i := range t.indexes {
		if t.indexes[i].Name == name {
			return &t.indexes[i]
		}
	}
	return nil
}

func (t *Table) mustFindIndex(name string) *index {
	ix := t.findIndex(name)
	invariant.Assert(ix != nil, "table %q has no index %q", t.schema.Name, name)
	return ix
}
