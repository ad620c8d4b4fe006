package inverted

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/text"
)

// EncodeTerm returns the term of a value.
func EncodeTerm(v jsondoc.Value) []byte { return appendTerm(nil, v, false) }

// DecodeRecord decodes every part of a record.
func DecodeRecord(record []byte) error {
	r, err := decodeRecord(record)
	if err != nil {
		return err
	}
	for rest := r.fields; len(rest) > 0; {
		var data fieldData
		if data, rest, err = cutField(rest); err != nil {
			return err
		}
		for terms := data.terms; len(terms) > 0; {
			var term []byte
			if term, terms, err = cutTerm(terms); err != nil {
				return err
			}
			termText(nil, term)
			termNumber(term)
		}
		if data.positions != nil {
			if _, err := data.hasPhrase(text.NewPhraseMatcher(&text.SearchClause{}, 0), phraseRules{}); err != nil {
				return err
			}
		}
	}
	return nil
}

// ChangeBlock removes rows from and adds rows to a stored posting block, and returns the new block.
func ChangeBlock(old []byte, removed, added []uint32) []byte {
	changes := appendChanges(appendChanges(nil, removed, removePosting), added, addPosting)
	slices.Sort(changes)
	return appendBlock(nil, old, changes)
}

// DecodeBlock decodes one stored block as if its number were 0, so that rows are relative to the
// block. problem describes what is wrong with the block, and is empty if the block is valid.
func DecodeBlock(stored []byte) (rows []uint32, problem string) {
	builder := newRowSetBuilder(blockRows)
	builder.addBlock(0, stored)
	s := builder.build()
	return slices.Collect(s.all()), checkBlock(stored)
}

// ChangeCounts applies new per-row counts to a stored block of counts, and returns the new block. A
// count of 0 removes the row's entry. A block of counts holds one number per row for scoring, such
// as the length of a field in words; see counts.go.
func ChangeCounts(old []byte, set map[uint32]int) []byte {
	var changes []countEntry
	for row, n := range set {
		changes = append(changes, countEntry{row, n})
	}
	slices.SortFunc(changes, func(a, b countEntry) int { return int(a.row) - int(b.row) })
	return appendCounts(nil, old, changes)
}

// DecodeCounts decodes one stored block of counts as if its number were 0, so that rows are
// relative to the block.
func DecodeCounts(stored []byte) map[uint32]int {
	counts := map[uint32]int{}
	for c := range decodeCounts(0, stored) {
		counts[c.row] = c.n
	}
	return counts
}

// EagerTotalCache returns a TotalCache that is active for an index of any size.
func EagerTotalCache() *TotalCache { return &TotalCache{eager: true} }

// HasCachedTotal reports whether r has a valid cached total for q.
func (r *Reader) HasCachedTotal(q Equal) bool {
	f, err := r.Field(q.Field)
	if f == nil || err != nil {
		return false
	}
	_, ok := r.totalCache.get(postingKeyPrefix(f.number, f.appendQueryTerm(nil, q.Value)), r.snapshotNo)
	return ok
}

// EagerTuner returns a Tuner that creates a compound at the first search that could use it.
func EagerTuner() *Tuner {
	t := NewTuner(func() {}, nil)
	t.eager = true
	return t
}

// RecordChanges records that n rows have changed.
func (t *Tuner) RecordChanges(n int) { t.changes.Add(int64(n)) }

// SetColumnBudget replaces the budget of a Tuner that has no columns yet.
func (t *Tuner) SetColumnBudget(a *memory.Account) { t.columnMemory = a }
