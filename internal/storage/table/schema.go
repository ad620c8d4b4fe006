package table

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Row is one stored row. It points into a page, and is valid until the transaction ends or writes.
// To keep it longer, copy the result of its Bytes method and parse that copy.
type Row = row.Row

// Schema describes the rows of a table and its indexes.
//
// The names of the trees on disk are derived from Name and the index names, so these are part of
// the storage format.
type Schema struct {
	Name string
	// Kind is stored in each row's header. It must differ between tables whose rows a salvage tool
	// has to distinguish.
	Kind    uint8
	Fields  int   // number of fields in each row, from 1 to FieldsMax
	Primary Index // always unique, regardless of its Unique field
	Indexes []Index
}

// Index describes one index of a table.
type Index struct {
	Name string
	// Fields lists the row's fields whose bytes are concatenated to form the key. The caller must
	// ensure that every field but the last either has a fixed length or is prefix-free, which means
	// that no value is a prefix of another. Otherwise different values could yield the same key, as
	// "ab"+"c" and "a"+"bc" do.
	Fields []int
	// Uint64 stores the index in a btree.FixedTree, whose keys are uint64 values. The key must be a
	// single 8-byte big-endian field. Such an index is always unique.
	Uint64 bool
	// Unique rejects a second row with the same key. In a non-unique index, the row ID is appended
	// to the key, so rows with equal keys are ordered by ID.
	Unique bool
	// HashLongKeys accepts keys of any length. A key that is too long for a tree is stored as its
	// first IntactPrefixBytes, followed by a hash of the whole key. AscendPrefix finds it by a
	// prefix of at most that length, or by the whole key.
	HashLongKeys bool
}

// index is an Index together with derived data that Put needs.
type index struct {
	Index
	tree string // name of the index's tree in the environment

	// uniqueImplied is set if uniqueness need not be checked, because a duplicate key would also be
	// a duplicate in an earlier unique index.
	uniqueImplied bool
}

// impliesUnique reports whether the key of def contains all fields of an existing unique index of
// t.
func (t *Table) impliesUnique(def Index) bool {
	for _, ix := range append([]index{t.primary}, t.indexes...) {
		if !ix.allowsDuplicates() && !slices.ContainsFunc(ix.Fields, func(f int) bool { return !slices.Contains(def.Fields, f) }) {
			return true
		}
	}
	return false
}

// allowsDuplicates reports whether the index is non-unique, in which case the row ID is appended to
// each key.
func (ix *index) allowsDuplicates() bool { return !ix.Unique && !ix.Uint64 }

// storedKey returns the form in which ix stores key; see Index.HashLongKeys. It does not modify key.
func (ix *index) storedKey(key []byte) []byte {
	if !ix.HashLongKeys || len(key) <= IntactPrefixBytes+sha256.Size {
		return key
	}
	hash := sha256.Sum256(key)
	return slices.Concat(key[:IntactPrefixBytes], hash[:])
}

// newIndex validates def and derives the name of its tree.
func newIndex(s Schema, def Index) index {
	where := fmt.Sprintf("table %q, index %q", s.Name, def.Name)
	invariant.Assert(def.Name != "", "%s: an index needs a name", where)
	invariant.Assert(len(def.Fields) > 0, "%s: an index needs fields", where)
	invariant.Assert(!def.Uint64 || len(def.Fields) == 1, "%s: a Uint64 index must have exactly one field", where)
	for _, f := range def.Fields {
		invariant.Assert(f >= 0 && f < s.Fields, "%s: no field %d", where, f)
	}
	return index{Index: def, tree: s.Name + "." + def.Name}
}
