package inverted

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// Most searches want only the top k of very many matches. A term that most rows contain contributes
// little to a score, so once k rows with rarer terms have been found, rows with only common terms
// cannot enter the top k. They are skipped without reading their term frequencies or lengths. This
// is WAND (Broder et al., "Efficient Query Evaluation using a Two-Level Retrieval Process", 2003),
// applied to 64 rows at a time because the sets are bitmaps.
//
// Each clause has an upper bound on the score that it can give a row. The invariant is that a row
// is skipped only if the sum of the bounds of its clauses is below the kth best score so far, so
// pruning never changes the result.

// scoredRow is a row with its score.
type scoredRow struct {
	score float64
	row   uint32
	valid bool
}

// compare orders rows by descending score, and then by row number.
func (r scoredRow) compare(b scoredRow) int {
	switch {
	case r.score > b.score:
		return -1
	case r.score < b.score:
		return 1
	case r.score != b.score || r.score == 0: // NaN or zero: order them exactly as appendScore does
		var x, y [8]byte
		if c := bytes.Compare(appendScore(x[:0], r.score), appendScore(y[:0], b.score)); c != 0 {
			return c
		}
	}
	return cmp.Compare(r.row, b.row)
}

// defaultTopK is the number of rows to find in the first pass if the caller gives no estimate. It
// is small in tests, to exercise the later passes.
func defaultTopK() int {
	if invariant.Enabled {
		return 2
	}
	return 128
}

// ranked yields the rows by descending score, with ties in row order. expected is the number of
// rows that the caller will probably take, or 0 if unknown. Taking more causes further passes.
func (s *scorer) ranked(expected int) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		n := expected
		if n <= 0 {
			n = defaultTopK()
		}
		for left := s.rows.count; left > 0; n *= 8 { // a caller that takes more than expected usually takes many
			n = min(n, heapRowsMax())
			best, err := s.topAfter(s.last, n)
			if err != nil {
				yield(0, err)
				return
			}
			for _, s.last = range best {
				if !yield(s.last.row, nil) {
					return
				}
			}
			if left -= len(best); len(best) < n {
				return
			}
		}
	}
}

// nextBest returns the best n rows that rank after last, or the best n overall if last is not
// valid.
func (s *scorer) topAfter(last scoredRow, n int) ([]scoredRow, error) {
	best := make([]scoredRow, 0, min(s.rows.count, 2*n))
	pruner := s.newPruner()
	for at, ok := s.rows.next(0); ok; at, ok = s.rows.next(at + 1) {
		s.moveToWindow(at)
		rows := s.rows.window(at)
		pruner.prune(&rows)
		if err := s.spend(1 + countBits(rows[:])); err != nil {
			return nil, err
		}
		if rows == (window{}) {
			continue
		}
		if err := s.scoreWindow(&rows); err != nil {
			return nil, err
		}
		for low := range rows.all() {
			next := scoredRow{s.scores[low], at*windowRows + low, true}
			if next.score < pruner.threshold.score && pruner.threshold.valid {
				continue // the common case
			}
			if pruner.threshold.valid && next.compare(pruner.threshold) > 0 || last.valid && next.compare(last) <= 0 {
				continue
			}
			if best = append(best, next); len(best) == 2*n {
				best = topN(best, n)
				pruner.raiseThreshold(best[n-1])
			}
		}
	}
	return topN(best, n), nil
}

func topN(best []scoredRow, n int) []scoredRow {
	slices.SortFunc(best, scoredRow.compare)
	return best[:min(n, len(best))]
}

// topKPruner skips rows that can no longer reach the top k results.
type topKPruner struct {
	threshold  scoredRow       // the kth best row so far; not valid until enough rows were seen
	clauses    []*clauseScorer // the clauses with the highest bounds; the bounds of the others sum to restMax
	restMax    float64
	sufficient []uint // minimal subsets of clauses, as bit masks, whose bounds can exceed the threshold
}

// prunerClausesMax limits the clauses that are tracked individually. Six clauses have at most 20
// minimal subsets.
const prunerClausesMax = 6

func (s *scorer) newPruner() *topKPruner {
	h := &topKPruner{sufficient: []uint{0}}
	for i := range s.clauses {
		h.clauses = append(h.clauses, &s.clauses[i])
	}
	slices.SortStableFunc(h.clauses, func(a, b *clauseScorer) int { return cmp.Compare(b.maxScore, a.maxScore) })
	if len(h.clauses) > prunerClausesMax {
		for _, p := range h.clauses[prunerClausesMax:] {
			h.restMax += p.maxScore
		}
		h.clauses = h.clauses[:prunerClausesMax]
	}
	return h
}

// raiseThreshold sets a new kth best row and recomputes the minimal sufficient subsets.
func (k *topKPruner) raiseThreshold(threshold scoredRow) {
	k.threshold, k.sufficient = threshold, k.sufficient[:0]
	for subset := range uint(1) << len(k.clauses) {
		minimal := k.canCompete(subset)
		for left := subset; left != 0; left &= left - 1 {
			minimal = minimal && !k.canCompete(subset&^(left&-left))
		}
		if minimal {
			k.sufficient = append(k.sufficient, subset)
		}
	}
}

// canCompete reports whether a row that matches only this subset of clauses can score above the
// threshold. An equal score is not enough, because the later row loses the tie.
func (k *topKPruner) canCompete(subset uint) bool {
	const rounding = 1 + 1e-9 // allows for rounding differences that depend on the order of addition
	bound := k.restMax
	for ; subset != 0; subset &= subset - 1 {
		bound += k.clauses[bits.TrailingZeros(subset)].maxScore
	}
	return k.threshold.score <= 0 || math.IsNaN(k.threshold.score) || bound*rounding > k.threshold.score
}

// prune removes the non-competitive rows from rows, which must belong to the current window of the
// clauses.
func (k *topKPruner) prune(rows *window) {
	if len(k.sufficient) == 1 && k.sufficient[0] == 0 {
		return
	}
	for i := range rows {
		competitive := uint64(0)
		for _, subset := range k.sufficient {
			all := rows[i]
			for ; subset != 0; subset &= subset - 1 {
				all &= k.clauses[bits.TrailingZeros(subset)].current[i]
			}
			competitive |= all
		}
		rows[i] = competitive
	}
}
