package inverted

import (
	"math"
	"slices"
	"strings"
)

// Bucket summarizes the matching rows that have one value in common.
type Bucket struct {
	Text string // the value as the index compares it
	Null bool   // the value is null or missing; Text is unused
	Rows int
	Sums []Sum // one for each requested field, in order
}

// Aggregate holds statistics over the numbers of a field. Min and Max are undefined if Count is 0.
type Sum struct {
	Count           int
	Total           float64
	Least, Greatest float64
	lost            float64 // accumulated rounding error of Total (Neumaier, 1974)
}

// Mean returns the average, or 0 if Count is 0.
func (s *Sum) Mean() float64 { return s.Total / float64(max(1, s.Count)) }

func (s *Sum) add(x float64) {
	if s.Count == 0 {
		s.Least, s.Greatest = x, x
	}
	s.Least, s.Greatest = min(s.Least, x), max(s.Greatest, x)
	s.Count++
	total := s.Total + x
	if math.Abs(s.Total) >= math.Abs(x) {
		s.lost += (s.Total - total) + x
	} else {
		s.lost += (x - total) + s.Total
	}
	s.Total = total
}

// Buckets returns one bucket for each distinct value of field among the matching rows, sorted by
// text. If any rows have no value, a bucket for them comes first. A row with several values is in
// several buckets. Each bucket has aggregates for the fields named in sums.
func (r *Result) Buckets(field string, sums ...string) ([]Bucket, error) {
	f, err := r.search.field(field)
	if err != nil {
		return nil, err
	}
	found, err := r.all()
	if err != nil {
		return nil, err
	}
	if f != nil && len(sums) == 0 && r.search.isWorthWalking(found.count) {
		return r.search.countValues(f, found)
	}
	c, err := r.search.newCounter(sums)
	if err != nil {
		return nil, err
	}
	if err := c.addRows(found, f); err != nil {
		return nil, err
	}
	return c.all(), nil
}

// Bucket returns one bucket, without a text, for the matching rows that also match q.
func (r *Result) Bucket(q Query, sums ...string) (Bucket, error) {
	c, err := r.search.newCounter(sums)
	if err != nil {
		return Bucket{}, err
	}
	found, err := r.all()
	if err != nil {
		return Bucket{}, err
	}
	rows, err := r.search.among(found, q)
	if err != nil || len(sums) == 0 {
		return Bucket{Rows: rows.count}, err
	}
	if err := c.addRows(rows, nil); err != nil || rows.count == 0 {
		return Bucket{Sums: make([]Sum, len(sums))}, err
	}
	b := c.all()[0]
	b.Null = false
	return b, nil
}

// countByTerms counts by scanning the terms of the field, which is cheaper if many rows match.
func (s *search) countValues(f *Field, rows set) ([]Bucket, error) {
	w := walker{search: s, rows: rows, order: ordering{{Order: Order{By: ByText}, field: f}}}
	several, err := s.marked(markSeveral, f.number)
	if err != nil {
		return nil, err
	}
	w.several = several.and(rows)
	none, err := w.withoutValue()
	if err != nil {
		return nil, err
	}
	// withoutValue omits rows that have null in addition to other values.
	nulls, err := s.having(f.number, []byte{markNull})
	if err != nil {
		return nil, err
	}
	g := newGather(s.size)
	g.addSet(none)
	g.addSet(nulls.and(rows))
	var all []Bucket
	if n := g.set().count; n > 0 {
		all = append(all, Bucket{Null: true, Rows: n})
	}
	texts, err := s.textsFrom(f, nil, false)
	if err != nil {
		return nil, err
	}
	for texts.next() {
		if n := w.common(texts.blocks).count; n > 0 {
			all = append(all, Bucket{Text: string(texts.text), Rows: n})
		}
	}
	return all, texts.err()
}

// facetCollector assigns rows to buckets by reading the record of each row.
type counter struct {
	*search
	sums    []*Field // nil for a field that no row has
	buckets map[string]*Bucket
	null    *Bucket
	into    []*Bucket // buffer for the buckets of the current row
}

func (s *search) newCounter(sums []string) (*counter, error) {
	c := &counter{search: s, buckets: map[string]*Bucket{}}
	for _, name := range sums {
		f, err := s.field(name)
		if err != nil {
			return nil, err
		}
		c.sums = append(c.sums, f)
	}
	return c, nil
}

// addRows adds each row to the buckets for its values in the field by. If by is nil, all rows go
// into one bucket.
func (c *counter) addRows(rows set, by *Field) error {
	for row := range rows.all() {
		r, err := c.look(row)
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

// bucketsOf returns the buckets that a row belongs to, without duplicates.
func (c *counter) bucketsOf(r *record, by *Field) (into []*Bucket, err error) {
	into = c.into[:0]
	var terms []byte
	if by != nil {
		cell, _, err := r.cell(by.number)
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

func (c *counter) bucket(text []byte, ok bool) *Bucket {
	if !ok {
		if c.null == nil {
			c.null = &Bucket{Null: true, Sums: make([]Sum, len(c.sums))}
		}
		return c.null
	}
	b := c.buckets[string(text)]
	if b == nil {
		b = &Bucket{Text: string(text), Sums: make([]Sum, len(c.sums))}
		c.buckets[b.Text] = b
	}
	return b
}

// addRow adds a row and its numbers to the given buckets.
func (c *counter) addRow(r *record, into []*Bucket) error {
	for _, b := range into {
		b.Rows++
	}
	for i, f := range c.sums {
		if f == nil {
			continue
		}
		cell, _, err := r.cell(f.number)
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
					b.Sums[i].add(n.near)
				}
			}
		}
	}
	return nil
}

// sortedBuckets returns the buckets in order, with the compensation applied to their totals.
func (c *counter) all() []Bucket {
	all := make([]Bucket, 0, len(c.buckets)+1)
	if c.null != nil {
		all = append(all, *c.null)
	}
	for _, b := range c.buckets {
		all = append(all, *b)
	}
	slices.SortFunc(all[len(all)-len(c.buckets):], func(a, b Bucket) int { return strings.Compare(a.Text, b.Text) })
	for i := range all {
		for k := range all[i].Sums {
			sum := &all[i].Sums[k]
			sum.Total, sum.lost = sum.Total+sum.lost, 0
		}
	}
	return all
}
