package inverted

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/spool"
)

// Most searches want only the top k of very many matches. A term that most rows contain contributes
// little to a score, so once k rows with rarer terms have been found, rows with only common terms
// cannot enter the top k. They are skipped without reading their term frequencies or lengths. This
// is WAND (Broder et al., "Efficient Query Evaluation using a Two-Level Retrieval Process", 2003),
// applied to 64 rows at a time because the sets are bitmaps.
//
// A clause is one search word or one other condition of the query; see clauseScorer. Each clause
// has an upper bound on the score that it can give a row. The invariant is that a row is skipped
// only if the sum of its matching clauses' bounds is below the kth best score so far, so pruning
// never changes the result.

// scoredRow is a row with its score. The zero value, in which valid is false, means "no row".
type scoredRow struct {
	score float64
	row   uint32
	valid bool
}

// compare orders rows by descending score, and then by row number.
func (r scoredRow) compare(other scoredRow) int {
	switch {
	case r.score > other.score:
		return -1
	case r.score < other.score:
		return 1
	case r.score != other.score || r.score == 0: // NaN or zero: order them exactly as appendScore does
		var x, y [8]byte
		if c := bytes.Compare(appendScore(x[:0], r.score), appendScore(y[:0], other.score)); c != 0 {
			return c
		}
	}
	return cmp.Compare(r.row, other.row)
}

// defaultTopK is the number of rows to find in the first pass if the caller gives no estimate. It
// is small in tests, to exercise the later passes.
func defaultTopK() int {
	if invariant.Enabled {
		return 2
	}
	return 128
}

// rowsByScore yields the rows by descending score, with ties in row order. The argument is the
// number of rows that the caller will probably take, or 0 if unknown. Taking more causes further
// passes.
func (s *scorer) rowsByScore(expected int) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		n := expected
		if n <= 0 {
			n = defaultTopK()
		}
		// Each pass finds eight times as many rows as the previous one, because a caller that takes
		// more rows than expected usually takes many more.
		for remaining := s.rows.count; remaining > 0; n *= 8 {
			n = min(n, remaining)
			if n > topRowsMax() {
				if err := s.sortByScore(s.rows.count-remaining, yield); err != nil {
					yield(0, err)
				}
				return
			}
			best, err := s.nextBest(s.last, n)
			if err != nil {
				yield(0, err)
				return
			}
			for _, s.last = range best {
				if !yield(s.last.row, nil) {
					return
				}
			}
			if remaining -= len(best); len(best) < n {
				return
			}
		}
	}
}

// sortByScore sorts all rows, and yields them without the first skip.
func (s *scorer) sortByScore(skip int, yield func(uint32, error) bool) error {
	order := ordering{{By: ByScore, scores: s}}
	return s.runSortPass(&sortPass{yielded: skip}, s.rows.rowSet, order, func(r spool.Record) bool {
		s.last = scoredRow{decodeScore(r.Key), binary.BigEndian.Uint32(r.Value), true}
		return yield(s.last.row, nil)
	})
}

// nextBest returns the best n rows that rank after last, or the best n overall if last is not
// valid. Whenever it has collected 2n candidates, it keeps the best n, and makes the worst of these
// the pruner's threshold, which later rows must beat.
func (s *scorer) nextBest(last scoredRow, n int) ([]scoredRow, error) {
	best := make([]scoredRow, 0, min(s.rows.count, 2*n))
	pruner := s.newPruner()
	for windowNumber, ok := s.rows.next(0); ok; windowNumber, ok = s.rows.next(windowNumber + 1) {
		s.moveToWindow(windowNumber)
		rows := s.rows.window(windowNumber)
		pruner.prune(&rows)
		if err := s.chargeBudget(1 + countBits(rows[:])); err != nil {
			return nil, err
		}
		if rows == (window{}) {
			continue
		}
		if err := s.scoreWindow(&rows); err != nil {
			return nil, err
		}
		for offset := range rows.all() {
			candidate := scoredRow{s.scores[offset], windowNumber*windowRows + offset, true}
			if candidate.score < pruner.threshold.score && pruner.threshold.valid {
				continue // a cheap test that rejects most rows
			}
			if pruner.threshold.valid && candidate.compare(pruner.threshold) > 0 || last.valid && candidate.compare(last) <= 0 {
				continue
			}
			if best = append(best, candidate); len(best) == 2*n {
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
	threshold scoredRow       // the kth best row so far; not valid until enough rows were seen
	clauses   []*clauseScorer // the clauses with the highest bounds; the bounds of the others sum to restMax
	restMax   float64
	// competitiveSubsets holds the minimal subsets of clauses, as bit masks, whose bounds can
	// exceed the threshold. A row is scored only if it matches all clauses of one of them. The
	// empty subset, 0, admits every row.
	competitiveSubsets []uint
}

// prunerClausesMax limits the clauses that are tracked individually. With six clauses,
// topKPruner.competitiveSubsets holds at most 20 subsets.
const prunerClausesMax = 6

func (s *scorer) newPruner() *topKPruner {
	pruner := &topKPruner{competitiveSubsets: []uint{0}}
	for i := range s.clauses {
		pruner.clauses = append(pruner.clauses, &s.clauses[i])
	}
	slices.SortStableFunc(pruner.clauses, func(a, b *clauseScorer) int { return cmp.Compare(b.maxScore, a.maxScore) })
	if len(pruner.clauses) > prunerClausesMax {
		for _, clause := range pruner.clauses[prunerClausesMax:] {
			pruner.restMax += clause.maxScore
		}
		pruner.clauses = pruner.clauses[:prunerClausesMax]
	}
	return pruner
}

// raiseThreshold sets a new kth best row and recomputes the minimal sufficient subsets.
func (p *topKPruner) raiseThreshold(threshold scoredRow) {
	p.threshold, p.competitiveSubsets = threshold, p.competitiveSubsets[:0]
	for subset := range uint(1) << len(p.clauses) {
		minimal := p.canCompete(subset)
		for remaining := subset; remaining != 0; remaining &= remaining - 1 {
			minimal = minimal && !p.canCompete(subset&^(remaining&-remaining))
		}
		if minimal {
			p.competitiveSubsets = append(p.competitiveSubsets, subset)
		}
	}
}

// canCompete reports whether a row that matches only this subset of p.clauses can score above the
// threshold. It assumes that the row also matches all clauses that are not tracked. An equal score
// is not enough, because the later row loses the tie. While the threshold is not a positive number,
// every row can compete.
func (p *topKPruner) canCompete(subset uint) bool {
	const rounding = 1 + 1e-9 // allows for rounding differences that depend on the order of addition
	bound := p.restMax
	for ; subset != 0; subset &= subset - 1 {
		bound += p.clauses[bits.TrailingZeros(subset)].maxScore
	}
	return p.threshold.score <= 0 || math.IsNaN(p.threshold.score) || bound*rounding > p.threshold.score
}

// prune removes the non-competitive rows from rows, which must belong to the current window of the
// clauses.
func (p *topKPruner) prune(rows *window) {
	if len(p.competitiveSubsets) == 1 && p.competitiveSubsets[0] == 0 {
		return
	}
	for i := range rows {
		competitive := uint64(0)
		for _, subset := range p.competitiveSubsets {
			intersection := rows[i]
			for ; subset != 0; subset &= subset - 1 {
				intersection &= p.clauses[bits.TrailingZeros(subset)].current[i]
			}
			competitive |= intersection
		}
		rows[i] = competitive
	}
}
