package inverted

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// EncodeTerm returns the term of a value.
func TermOf(v jsondoc.Value) []byte { return appendTerm(nil, v, false) }

// DecodeRecord decodes every part of a record.
func DecodeRecord(record []byte) error {
	r, err := decodeRecord(record)
	if err != nil {
		return err
	}
	for rest := r.fields; len(rest) > 0; {
		var c fieldData
		if c, rest, err = cutField(rest); err != nil {
			return err
		}
		for terms := c.terms; len(terms) > 0; {
			var term []byte
			if term, terms, err = cutTerm(terms); err != nil {
				return err
			}
			textOfTerm(nil, term)
			numberOfTerm(term)
		}
		if c.positions != nil {
			if _, err := positionsOf(nil, &c, func([]byte) int { return 0 }); err != nil {
				return err
			}
		}
	}
	return nil
}

// ChangeBlock returns old with rows removed and added.
func ChangeBlock(old []byte, removed, added []uint32) []byte {
	changes := appendChanges(appendChanges(nil, removed, removePosting), added, addPosting)
	slices.Sort(changes)
	return appendBlock(nil, old, changes)
}

// DecodeBlock returns the rows of block 0 and the result of checkBlock.
func RowsOfBlock(stored []byte) (rows []uint32, problem string) {
	g := newRowSetBuilder(blockRows)
	g.addBlock(0, stored)
	s := g.build()
	return slices.Collect(s.all()), checkBlock(stored)
}

// ChangeCounts returns a block of counts after setting some of them. A count of 0 removes the
// entry.
func ChangeCounts(old []byte, set map[uint32]int) []byte {
	var changes []countEntry
	for row, n := range set {
		changes = append(changes, countEntry{row, n})
	}
	slices.SortFunc(changes, func(a, b countEntry) int { return int(a.row) - int(b.row) })
	return appendCounts(nil, old, changes)
}

// DecodeCounts returns the counts in block 0.
func Counts(stored []byte) map[uint32]int {
	all := map[uint32]int{}
	for c := range countsIn(0, stored) {
		all[c.row] = c.n
	}
	return all
}

// EagerTotalCache returns a TotalCache that is active for an index of any size.
func EagerTotalCache() *TotalCache { return &TotalCache{eager: true} }

// HasCachedTotal reports whether r has a valid cached total for q.
func (r *Reader) HasCachedTotal(q Equal) bool {
	f, err := r.Field(q.Field)
	if f == nil || err != nil {
		return false
	}
	_, ok := r.totals.get(postingKeyPrefix(f.number, f.appendQueryTerm(nil, q.Value)), r.txID)
	return ok
}
