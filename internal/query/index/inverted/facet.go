package inverted

import (
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/scalar"
)

// Bucket summarizes the matching rows that have one value in common.
type Bucket struct {
	Text string // the value as the index compares it
	Null bool   // the value is null or missing; Text is unused
	// Rows is the number of rows in the bucket.
	Rows       int
	Aggregates []Aggregate // one for each requested field, in order
}

// Aggregate holds statistics over the numbers of a field: how many there are, their sum (Total),
// and the extremes. Min and Max are undefined if Count is 0.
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
// text. The spellings of a date or a time span share a bucket, which has the least of their texts.
// If any rows have null or no value, one bucket for all of them comes first. A row with several
// values is in several buckets. Each bucket has one Aggregate for each name in aggregateFields.
func (r *Result) Buckets(field string, aggregateFields ...string) ([]Bucket, error) {
	f, err := r.search.field(field)
	if err != nil {
		return nil, err
	}
	found, err := r.matchSet()
	if err != nil {
		return nil, err
	}
	if f != nil && len(aggregateFields) == 0 && r.search.prefersTermScan(found.count) {
		buckets, err := r.search.countByTerms(f, found)
		if err != nil || !hasEqualBuckets(buckets) {
			return buckets, err
		}
	}
	c, err := r.search.newFacetCollector(aggregateFields)
	if err != nil {
		return nil, err
	}
	if err := c.addRows(found, f); err != nil {
		return nil, err
	}
	return c.sortedBuckets(), nil
}

// Bucket returns one bucket, without a text, for the matching rows that also match q.
func (r *Result) Bucket(q Query, aggregateFields ...string) (Bucket, error) {
	c, err := r.search.newFacetCollector(aggregateFields)
	if err != nil {
		return Bucket{}, err
	}
	found, err := r.matchSet()
	if err != nil {
		return Bucket{}, err
	}
	if q, err = r.search.resolveDates(q); err != nil {
		return Bucket{}, err
	}
	rows, err := r.search.filterRows(found, q)
	if err != nil || len(aggregateFields) == 0 {
		return Bucket{Rows: rows.count}, err
	}
	if err := c.addRows(rows, nil); err != nil || rows.count == 0 {
		return Bucket{Aggregates: make([]Aggregate, len(aggregateFields))}, err
	}
	b := c.sortedBuckets()[0]
	b.Null = false
	return b, nil
}

// countByTerms returns the buckets of f for the given rows, without aggregates. It scans the terms
// of the field, which is cheaper than reading records if many rows match.
func (s *searcher) countByTerms(f *Field, rows rowSet) ([]Bucket, error) {
	scan := orderedScan{searcher: s, rows: rows, order: ordering{{Order: Order{By: ByText}, field: f}}}
	multiValued, err := s.rowsWithMeta(markMultiValued, f.number)
	if err != nil {
		return nil, err
	}
	scan.multiValued = multiValued.and(rows)
	missing, err := scan.rowsWithoutValue()
	if err != nil {
		return nil, err
	}
	// A row that has null in addition to other values also belongs in the null bucket, but
	// rowsWithoutValue omits it.
	nulls, err := s.rowsWithTerm(f.number, []byte{markNull})
	if err != nil {
		return nil, err
	}
	builder := newRowSetBuilder(s.rowLimit)
	builder.addSet(missing)
	builder.addSet(nulls.and(rows))
	var buckets []Bucket
	if n := builder.build().count; n > 0 {
		buckets = append(buckets, Bucket{Null: true, Rows: n})
	}
	texts, err := s.iterateTexts(f, nil, false)
	if err != nil {
		return nil, err
	}
	for texts.next() {
		if n := scan.matchingRows(texts.blocks).count; n > 0 {
			buckets = append(buckets, Bucket{Text: string(texts.text), Rows: n})
		}
	}
	return buckets, texts.err()
}

// facetCollector assigns rows to buckets by reading the record of each row.
type facetCollector struct {
	*searcher
	aggregated []*Field // the fields to aggregate; an element is nil if no row has that field
	buckets    map[string]*Bucket
	null       *Bucket
	rowBuckets []*Bucket // buffer for the buckets of the current row
}

func (s *searcher) newFacetCollector(aggregateFields []string) (*facetCollector, error) {
	c := &facetCollector{searcher: s, buckets: map[string]*Bucket{}}
	for _, name := range aggregateFields {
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
func (c *facetCollector) addRows(rows rowSet, field *Field) error {
	return c.loadRecords(rows, func(_ uint32, r *record) error {
		buckets, err := c.findBuckets(r, field)
		if err != nil {
			return err
		}
		return c.addRow(r, buckets)
	})
}

// findBuckets returns the buckets that a row belongs to, without duplicates.
func (c *facetCollector) findBuckets(r *record, field *Field) (buckets []*Bucket, err error) {
	buckets = c.rowBuckets[:0]
	var terms []byte
	if field != nil {
		data, _, err := r.field(field.number)
		if err != nil {
			return nil, err
		}
		terms = data.terms
	}
	var buf [64]byte
	for len(terms) > 0 {
		var term []byte
		if term, terms, err = cutTerm(terms); err != nil {
			return nil, err
		}
		b := c.ensureBucket(termText(buf[:0], term))
		if !slices.Contains(buckets, b) {
			buckets = append(buckets, b)
		}
	}
	if len(buckets) == 0 {
		buckets = append(buckets, c.ensureBucket(nil, false))
	}
	c.rowBuckets = buckets
	return buckets, nil
}

// ensureBucket returns the bucket for text, or the null bucket if hasValue is false. It creates the
// bucket if necessary.
func (c *facetCollector) ensureBucket(text []byte, hasValue bool) *Bucket {
	if !hasValue {
		if c.null == nil {
			c.null = &Bucket{Null: true, Aggregates: make([]Aggregate, len(c.aggregated))}
		}
		return c.null
	}
	var buf [64]byte
	key, isTemporal := scalar.AppendCanonical(buf[:0], text)
	if !isTemporal {
		key = text
	}
	b := c.buckets[string(key)]
	if b == nil {
		b = &Bucket{Text: string(text), Aggregates: make([]Aggregate, len(c.aggregated))}
		c.buckets[string(key)] = b
	} else if isTemporal && string(text) < b.Text {
		b.Text = string(text)
	}
	return b
}

// hasEqualBuckets reports whether the texts of two buckets are spellings of the same value.
func hasEqualBuckets(buckets []Bucket) bool {
	seen := map[string]bool{}
	var buf [64]byte
	for i := range buckets {
		if key, ok := scalar.AppendCanonical(buf[:0], []byte(buckets[i].Text)); ok {
			if seen[string(key)] {
				return true
			}
			seen[string(key)] = true
		}
	}
	return false
}

// addRow adds a row and its numbers to the given buckets.
func (c *facetCollector) addRow(r *record, buckets []*Bucket) error {
	for _, b := range buckets {
		b.Rows++
	}
	for i, f := range c.aggregated {
		if f == nil {
			continue
		}
		data, _, err := r.field(f.number)
		if err != nil {
			return err
		}
		for rest := data.terms; len(rest) > 0; {
			var term []byte
			if term, rest, err = cutTerm(rest); err != nil {
				return err
			}
			if n, ok := termNumberOrTicks(term); ok {
				for _, b := range buckets {
					b.Aggregates[i].add(n.approx)
				}
			}
		}
	}
	return nil
}

// sortedBuckets returns the buckets in order, with the compensation applied to their totals.
func (c *facetCollector) sortedBuckets() []Bucket {
	buckets := make([]Bucket, 0, len(c.buckets)+1)
	if c.null != nil {
		buckets = append(buckets, *c.null)
	}
	for _, b := range c.buckets {
		buckets = append(buckets, *b)
	}
	slices.SortFunc(buckets[len(buckets)-len(c.buckets):], func(a, b Bucket) int { return strings.Compare(a.Text, b.Text) })
	for i := range buckets {
		for k := range buckets[i].Aggregates {
			sum := &buckets[i].Aggregates[k]
			sum.Total, sum.compensation = sum.Total+sum.compensation, 0
		}
	}
	return buckets
}
