package inverted

import (
	"math"
	"slices"
	"strings"
)

// Bucket summarizes the matching rows that have one value in common.
type Bucket struct {
	Text       string // the value as the index compares it
	Null       bool   // the value is null or missing; Text is unused
	Rows       int
	Aggregates []Aggregate // one for each requested field, in order
}

// Aggregate holds statistics over the numbers of a field. Min and Max are undefined if Count is 0.
type Aggregate struct {
	Count        int
	Total        float64
	Min, Max     float64
	compensation float64 // accumulated rounding error of Total (Neumaier, 1974)
}

// Mean returns the average, or 0 if Count is 0.
func (a *Aggregate) Mean() float64 { return a.Total / float64(max(1, a.Count)) }

func (a *Aggregate) add(x float64) {
	if a.Count == 0 {
		a.Min, a.Max = x, x
	}
	a.Min, a.Max = min(a.Min, x), max(a.Max, x)
	a.Count++
	total := a.Total + x
	if math.Abs(a.Total) >= math.Abs(x) {
		a.compensation += (a.Total - total) + x
	} else {
		a.compensation += (x - total) + a.Total
	}
	a.Total = total
}

// Buckets returns one bucket for each distinct value of field among the matching rows, sorted by
// text. If any rows have no value, a bucket for them comes first. A row with several values is in
// several buckets. Each bucket has aggregates for the fields named in sums.
func (r *Result) Buckets(field string, sums ...string) ([]Bucket, error) {
	f, err := r.search.field(field)
	if err != nil {
		return nil, err
	}
	found, err := r.matchSet()
	if err != nil {
		return nil, err
	}
	if f != nil && len(sums) == 0 && r.search.prefersTermScan(found.count) {
		return r.search.countByTerms(f, found)
	}
	c, err := r.search.newFacetCollector(sums)
	if err != nil {
		return nil, err
	}
	if err := c.addRows(found, f); err != nil {
		return nil, err
	}
	return c.sortedBuckets(), nil
}

// Bucket returns one bucket, without a text, for the matching rows that also match q.
func (r *Result) Bucket(q Query, sums ...string) (Bucket, error) {
	c, err := r.search.newFacetCollector(sums)
	if err != nil {
		return Bucket{}, err
	}
	found, err := r.matchSet()
	if err != nil {
		return Bucket{}, err
	}
	rows, err := r.search.filterRows(found, q)
	if err != nil || len(sums) == 0 {
		return Bucket{Rows: rows.count}, err
	}
	if err := c.addRows(rows, nil); err != nil || rows.count == 0 {
		return Bucket{Aggregates: make([]Aggregate, len(sums))}, err
	}
	b := c.sortedBuckets()[0]
	b.Null = false
	return b, nil
}

// countByTerms counts by scanning the terms of the field, which is cheaper if many rows match.
func (s *searcher) countByTerms(f *Field, rows rowSet) ([]Bucket, error) {
	w := orderedScan{searcher: s, rows: rows, order: ordering{{Order: Order{By: ByText}, field: f}}}
	multiValued, err := s.rowsWithMeta(markMultiValued, f.number)
	if err != nil {
		return nil, err
	}
	w.multiValued = multiValued.and(rows)
	none, err := w.withoutValue()
	if err != nil {
		return nil, err
	}
	// rowsWithoutValue omits rows that have null in addition to other values.
	nulls, err := s.rowsWithTerm(f.number, []byte{markNull})
	if err != nil {
		return nil, err
	}
	g := newRowSetBuilder(s.rowLimit)
	g.addSet(none)
	g.addSet(nulls.and(rows))
	var all []Bucket
	if n := g.build().count; n > 0 {
		all = append(all, Bucket{Null: true, Rows: n})
	}
	texts, err := s.iterateTexts(f, nil, false)
	if err != nil {
		return nil, err
	}
	for texts.next() {
		if n := w.matchingRows(texts.blocks).count; n > 0 {
			all = append(all, Bucket{Text: string(texts.text), Rows: n})
		}
	}
	return all, texts.err()
}

// facetCollector assigns rows to buckets by reading the record of each row.
type facetCollector struct {
	*searcher
	aggregated []*Field // nil for a field that no row has
	buckets    map[string]*Bucket
	null       *Bucket
	into       []*Bucket // buffer for the buckets of the current row
}

func (s *searcher) newFacetCollector(sums []string) (*facetCollector, error) {
	c := &facetCollector{searcher: s, buckets: map[string]*Bucket{}}
	for _, name := range sums {
		f, err := s.field(name)
		if err != nil {
			return nil, err
		}
		c.aggregated = append(c.aggregated, f)
	}
	return c, nil
}

// addRows adds each row to the buckets for its values in field. If field is nil, all rows go into
// one bucket.
func (c *facetCollector) addRows(rows rowSet, by *Field) error {
	for row := range rows.all() {
		r, err := c.loadRecord(row)
		if err != nil {
			return err
		}
		into, err := c.bucketsOf(&r, by)
		if err != nil {
			return err
		}
		if err := c.addRow(&r, into); err != nil {
			return err
		}
	}
	return nil
}

// findBuckets returns the buckets that a row belongs to, without duplicates.
func (c *facetCollector) bucketsOf(r *record, by *Field) (into []*Bucket, err error) {
	into = c.into[:0]
	var terms []byte
	if by != nil {
		cell, _, err := r.field(by.number)
		if err != nil {
			return nil, err
		}
		terms = cell.terms
	}
	var buf [64]byte
	for len(terms) > 0 {
		var term []byte
		if term, terms, err = cutTerm(terms); err != nil {
			return nil, err
		}
		b := c.bucket(textOfTerm(buf[:0], term))
		if !slices.Contains(into, b) {
			into = append(into, b)
		}
	}
	if len(into) == 0 {
		into = append(into, c.bucket(nil, false))
	}
	c.into = into
	return into, nil
}

// ensureBucket returns the bucket for text, or the null bucket if hasValue is false. It creates the
// bucket if necessary.
func (c *facetCollector) bucket(text []byte, ok bool) *Bucket {
	if !ok {
		if c.null == nil {
			c.null = &Bucket{Null: true, Aggregates: make([]Aggregate, len(c.aggregated))}
		}
		return c.null
	}
	b := c.buckets[string(text)]
	if b == nil {
		b = &Bucket{Text: string(text), Aggregates: make([]Aggregate, len(c.aggregated))}
		c.buckets[b.Text] = b
	}
	return b
}

// addRow adds a row and its numbers to the given buckets.
func (c *facetCollector) addRow(r *record, into []*Bucket) error {
	for _, b := range into {
		b.Rows++
	}
	for i, f := range c.aggregated {
		if f == nil {
			continue
		}
		cell, _, err := r.field(f.number)
		if err != nil {
			return err
		}
		for rest := cell.terms; len(rest) > 0; {
			var term []byte
			if term, rest, err = cutTerm(rest); err != nil {
				return err
			}
			if n, ok := numberOfTerm(term); ok {
				for _, b := range into {
					b.Aggregates[i].add(n.approx)
				}
			}
		}
	}
	return nil
}

// sortedBuckets returns the buckets in order, with the compensation applied to their totals.
func (c *facetCollector) sortedBuckets() []Bucket {
	all := make([]Bucket, 0, len(c.buckets)+1)
	if c.null != nil {
		all = append(all, *c.null)
	}
	for _, b := range c.buckets {
		all = append(all, *b)
	}
	slices.SortFunc(all[len(all)-len(c.buckets):], func(a, b Bucket) int { return strings.Compare(a.Text, b.Text) })
	for i := range all {
		for k := range all[i].Aggregates {
			sum := &all[i].Aggregates[k]
			sum.Total, sum.compensation = sum.Total+sum.compensation, 0
		}
	}
	return all
}
