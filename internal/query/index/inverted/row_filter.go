package inverted

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/column"
)

// A verdict is the outcome of testing a condition in three-valued logic.
type verdict int8

const (
	rejected verdict = iota - 1
	undecided
	accepted
)

func verdictOf(isMatch bool) verdict {
	if isMatch {
		return accepted
	}
	return rejected
}

// A rowFilter tests a condition on single rows. It reads a record only for what posting lists and columns
// leave undecided.
type rowFilter struct {
	*condition
	parts []*rowFilter

	blocks     [][][]byte // for each term, its postings by block number; nil if records are cheaper
	column     *column.Column
	first, end int // see column.Column.CoveredBuckets

	recordTests int
}

// newRowFilter returns a filter for about the given number of candidates.
func (p *planner) newRowFilter(c *condition, candidates float64) *rowFilter {
	f := &rowFilter{condition: c}
	for _, operand := range c.operands {
		f.parts = append(f.parts, p.newRowFilter(operand, candidates))
	}
	if c.kind == termInterval {
		if f.column = p.column(c.field); f.column != nil {
			f.first, f.end = f.column.CoveredBuckets(c.from, c.to)
		}
	}
	if p.probesPostings(c, candidates) {
		for _, term := range c.terms {
			f.blocks = append(f.blocks, p.loadBlocks(c.postingKey(term)))
		}
	}
	return f
}

// probesPostings reports whether the posting lists of c are cheaper to load than the records of the candidates.
func (p *planner) probesPostings(c *condition, candidates float64) bool {
	if len(c.terms) == 0 || len(c.terms) > probedTermsMax {
		return false
	}
	return float64(len(c.terms)*(int(p.rowLimit/blockRows)+2*lookupCost)) < candidates*lookupCost
}

func (p *planner) loadBlocks(key []byte) [][]byte {
	blocks := make([][]byte, p.rowLimit/blockRows+1)
	for b, err := range p.postingBlocks(key) {
		if p.fail(err); int(b.number) < len(blocks) {
			blocks[b.number] = b.rows
		}
	}
	p.uncharged += len(blocks)
	return blocks
}

// needsRecords reports whether a filter for c leaves most rows undecided.
func (p *planner) needsRecords(c *condition, candidates float64) bool {
	switch {
	case c.kind <= negation:
		return slices.ContainsFunc(c.operands, func(c *condition) bool { return p.needsRecords(c, candidates) })
	case c.kind == termInterval:
		return p.column(c.field) == nil
	}
	return !p.probesPostings(c, candidates)
}

// testedRecord is the record of the row that a rowFilter is testing.
type testedRecord struct {
	*record
	err error
}

// test returns the verdict for a row. It is undecided only if r is nil.
func (f *rowFilter) test(row uint32, r *testedRecord) verdict {
	switch {
	case f.kind == allOf:
		v := accepted
		for i := 0; i < len(f.parts) && v != rejected; i++ {
			v = min(v, f.parts[i].test(row, r))
		}
		return v
	case f.kind == anyOf:
		v := rejected
		for i := 0; i < len(f.parts) && v != accepted; i++ {
			v = max(v, f.parts[i].test(row, r))
		}
		return v
	case f.kind == negation:
		return -f.parts[0].test(row, r)
	case f.blocks != nil:
		return verdictOf(f.hasPosting(row))
	case f.column != nil:
		if bucket := f.column.Get(row); bucket == 0 || bucket != f.first-1 && bucket != f.end {
			return verdictOf(f.first <= bucket && bucket < f.end)
		}
	}
	if r == nil {
		return undecided
	}
	return verdictOf(f.matchesRecord(r))
}

func (f *rowFilter) hasPosting(row uint32) bool {
	for _, blocks := range f.blocks {
		if i := int(row / blockRows); i < len(blocks) && blocks[i] != nil && blockHas(blocks[i], uint16(row%blockRows)) {
			return true
		}
	}
	return false
}

func (f *rowFilter) matchesRecord(r *testedRecord) bool {
	if f.kind == idPattern {
		return f.matches(trimItemSuffix(r.id))
	}
	f.recordTests++
	ok, err := r.hasTerm(f.field, f.matches)
	r.err = cmp.Or(r.err, err)
	return ok
}

// reportDemand tells the Tuner what columns would have saved.
func (f *rowFilter) reportDemand(s *searcher) {
	if f.kind == termInterval && f.column == nil {
		s.tuner.recordColumnDemand(f.field, f.recordTests*lookupCost, s.RowCount())
	}
	for _, part := range f.parts {
		part.reportDemand(s)
	}
}
