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
type fit struct {
	score float64
	row   uint32
	known bool
}

// compare orders rows by descending score, and then by row number.
func (a fit) compare(b fit) int {
	switch {
	case a.score > b.score:
		return -1
	case a.score < b.score:
		return 1
	case a.score != b.score || a.score == 0: // NaN or zero: order them exactly as appendScore does
		var x, y [8]byte
		if c := bytes.Compare(appendScore(x[:0], a.score), appendScore(y[:0], b.score)); c != 0 {
			return c
		}
	}
	return cmp.Compare(a.row, b.row)
}

// defaultTopK is the number of rows to find in the first pass if the caller gives no estimate. It
// is small in tests, to exercise the later passes.
func usualPage() int {
	if invariant.Enabled {
		return 2
	}
	return 128
}

// ranked yields the rows by descending score, with ties in row order. expected is the number of
// rows that the caller will probably take, or 0 if unknown. Taking more causes further passes.
func (c *scoring) ranked(likely int) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		n := likely
		if n <= 0 {
			n = usualPage()
		}
		for left := c.rows.count; left > 0; n *= 8 { // a caller that takes more than expected usually takes many
			n = min(n, heapRowsMax())
			best, err := c.bestBehind(c.last, n)
			if err != nil {
				yield(0, err)
				return
			}
			for _, c.last = range best {
				if !yield(c.last.row, nil) {
					return
				}
			}
			if left -= len(best); len(best) < n {
				return
			}
		}
	}
}

// topAfter returns the best n rows that rank after last, or the best n overall if last is not
// valid.
func (c *scoring) bestBehind(last fit, n int) ([]fit, error) {
	best := make([]fit, 0, min(c.rows.count, 2*n))
	hopes := c.newHopes()
	for at, ok := c.rows.next(0); ok; at, ok = c.rows.next(at + 1) {
		c.enter(at)
		rows := c.rows.of(at)
		hopes.keep(&rows)
		if err := c.spend(1 + countBits(rows[:])); err != nil {
			return nil, err
		}
		if rows == (window{}) {
			continue
		}
		if err := c.fill(&rows); err != nil {
			return nil, err
		}
		for low := range rows.all() {
			next := fit{c.scores[low], at*windowRows + low, true}
			if next.score < hopes.least.score && hopes.least.known {
				continue // the common case
			}
			if hopes.least.known && next.compare(hopes.least) > 0 || last.known && next.compare(last) <= 0 {
				continue
			}
			if best = append(best, next); len(best) == 2*n {
				best = firstOf(best, n)
				hopes.raise(best[n-1])
			}
		}
	}
	return firstOf(best, n), nil
}

func firstOf(best []fit, n int) []fit {
	slices.SortFunc(best, fit.compare)
	return best[:min(n, len(best))]
}

// topKPruner skips rows that can no longer reach the top k results.
type hopes struct {
	least  fit     // the kth best row so far; not valid until enough rows were seen
	parts  []*part // the clauses with the highest bounds; the bounds of the others sum to restMax
	rest   float64
	enough []uint // minimal subsets of clauses, as bit masks, whose bounds can exceed the threshold
}

// prunerClausesMax limits the clauses that are tracked individually. Six clauses have at most 20
// minimal subsets.
const hopesParts = 6

func (c *scoring) newHopes() *hopes {
	h := &hopes{enough: []uint{0}}
	for i := range c.parts {
		h.parts = append(h.parts, &c.parts[i])
	}
	slices.SortStableFunc(h.parts, func(a, b *part) int { return cmp.Compare(b.most, a.most) })
	if len(h.parts) > hopesParts {
		for _, p := range h.parts[hopesParts:] {
			h.rest += p.most
		}
		h.parts = h.parts[:hopesParts]
	}
	return h
}

// raiseThreshold sets a new kth best row and recomputes the minimal sufficient subsets.
func (h *hopes) raise(least fit) {
	h.least, h.enough = least, h.enough[:0]
	for parts := range uint(1) << len(h.parts) {
		smallest := h.suffice(parts)
		for left := parts; left != 0; left &= left - 1 {
			smallest = smallest && !h.suffice(parts&^(left&-left))
		}
		if smallest {
			h.enough = append(h.enough, parts)
		}
	}
}

// canCompete reports whether a row that matches only this subset of clauses can score above the
// threshold. An equal score is not enough, because the later row loses the tie.
func (h *hopes) suffice(parts uint) bool {
	const rounding = 1 + 1e-9 // allows for rounding differences that depend on the order of addition
	most := h.rest
	for ; parts != 0; parts &= parts - 1 {
		most += h.parts[bits.TrailingZeros(parts)].most
	}
	return h.least.score <= 0 || math.IsNaN(h.least.score) || most*rounding > h.least.score
}

// prune removes the non-competitive rows from rows, which must belong to the current window of the
// clauses.
func (h *hopes) keep(rows *window) {
	if len(h.enough) == 1 && h.enough[0] == 0 {
		return
	}
	for i := range rows {
		some := uint64(0)
		for _, parts := range h.enough {
			all := rows[i]
			for ; parts != 0; parts &= parts - 1 {
				all &= h.parts[bits.TrailingZeros(parts)].here[i]
			}
			some |= all
		}
		rows[i] = some
	}
}
