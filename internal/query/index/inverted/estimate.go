package inverted

import (
	"github.com/rookerydb/rookery/internal/query/index/column"
)

// The costs of some steps, in scanned terms.
const (
	filterCost        = 1    // testing a row without its record
	searchCost        = 512  // planning a search
	bitmapRowsPerTerm = 1024 // the rows for which combining two bitmaps costs one term
)

// An estimate describes the matches of a condition. Estimates assume that fields are independent. They only
// choose a plan, and a walk that turns out to be more expensive is abandoned.
type estimate struct {
	share   float64 // of all rows
	setCost float64 // of evalQuery, in scanned terms
}

func (p *planner) estimate(c *condition) estimate {
	if c.estimate == nil {
		c.estimate = new(p.newEstimate(c))
		c.estimate.share = min(max(c.estimate.share, 0), 1)
	}
	return *c.estimate
}

func (p *planner) newEstimate(c *condition) (e estimate) {
	const patternShare = 0.1
	rows := float64(p.RowCount() + 1)
	switch {
	case c.kind == equality, c.kind == presence:
		return p.estimateTerms(c)
	case c.from != nil:
		return p.estimateInterval(c)
	case c.kind == termPattern:
		_, entries := p.measureTerms(c.field, []byte{markNumber}, []byte{markText + 1})
		return estimate{patternShare, entries * matchCost}
	case c.kind == idPattern:
		return estimate{patternShare, rows}
	}
	// In a conjunction, the equalities leave only some rows on which to test the ranges and patterns.
	remaining := rows
	for _, operand := range c.operands {
		if c.kind == allOf && operand.kind == equality {
			remaining *= p.estimate(operand).share
		}
	}
	for _, operand := range c.operands {
		cost := p.estimate(operand).setCost
		if operand.kind >= termInterval {
			cost = min(cost, remaining*p.testCost(operand))
		}
		e.setCost += cost + rows/bitmapRowsPerTerm
	}
	e.share = p.shareWithin(c, nil)
	return e
}

// testCost returns the cost of testing a range or a pattern on one row.
func (p *planner) testCost(c *condition) float64 {
	if c.kind == termInterval && p.column(c.field) != nil {
		return 1.0 / probedRowsPerTerm
	}
	return lookupCost
}

// shareWithin returns the share of the rows that match c, among those within the bounds that c implies for the
// given field, which may be nil.
func (p *planner) shareWithin(c *condition, bounded *Field) float64 {
	product := 1.0
	switch {
	case c.kind == allOf:
		for _, operand := range c.operands {
			product *= p.shareWithin(operand, bounded)
		}
		return product
	case c.kind == anyOf:
		for _, operand := range c.operands {
			product *= 1 - p.shareWithin(operand, bounded)
		}
		return 1 - product
	case c.kind == negation:
		return 1 - p.estimate(c.operands[0]).share
	case c.field == bounded && (c.kind == termInterval || len(c.terms) == 1):
		return 1
	}
	return p.estimate(c).share
}

func (p *planner) estimateTerms(c *condition) estimate {
	const sampleTerms, postingsPerTerm, bitmapDensity, blockCost = 4, 8, 16, 2
	sample := c.terms[:min(len(c.terms), sampleTerms)]
	n, rows := p.countTerms(c, sample)/max(len(sample), 1), p.RowCount()
	cost := lookupCost + min(n, rows/bitmapDensity)/postingsPerTerm + min(n, rows/blockRows)*blockCost
	return estimate{float64(len(c.terms)) * float64(n) / float64(rows+1), float64(len(c.terms)) * float64(cost)}
}

// countTerms returns the number of postings of some terms of c.
func (p *planner) countTerms(c *condition, terms [][]byte) (total int) {
	for _, term := range terms {
		n, err := p.countPostings(c.postingKey(term))
		p.fail(err)
		total += n
	}
	return total
}

func (p *planner) estimateInterval(c *condition) estimate {
	share, cost := p.measureTerms(c.field, c.from, c.to)
	if c.kind == termInterval && p.column(c.field) != nil {
		cost = min(cost, float64(p.RowCount()/selectedRowsPerTerm+p.RowCount()/column.BucketsMax))
	}
	return estimate{share, cost + lookupCost}
}

// measureTerms estimates the entries of the terms tree for [from, to), and their share of those of f.
func (p *planner) measureTerms(f *Field, from, to []byte) (share, entries float64) {
	position := func(term []byte) float64 {
		fraction, err := p.terms.EstimatePosition(fieldKey(f.number, term))
		p.fail(err)
		return fraction
	}
	part := position(to) - position(from)
	if part <= 0 {
		return 0, 0
	}
	return part / (position([]byte{markText + 1}) - position(nil)), part * float64(p.terms.Entries())
}
