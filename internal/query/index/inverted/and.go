package inverted

import "errors"

// termMatcher is a condition on the individual terms of a field. It can test one term, or collect
// all rows with a matching term.
type values interface {
	has(term []byte) bool
	gather(s *search, g *gather) error
}

// termMatcherFor returns q as a termMatcher. It returns nil if q is another kind of query, or if no
// row has the field.
func (s *search) valuesOf(q Query) (v values, f *Field, err error) {
	switch q := q.(type) {
	case Range:
		if f, err = s.field(q.Field); f != nil {
			return newInterval(f, &q), f, nil
		}
	case Match:
		if f, err = s.field(q.Field); f != nil {
			v, err := newPattern(f, &q)
			return v, f, err
		}
	case Similar:
		if f, err = s.field(q.Field); f != nil {
			return newLikeness(f, &q), f, nil
		}
	}
	return nil, nil, err
}

// and evaluates a conjunction. It starts with the cheapest operands and stops evaluating once no
// rows remain.
func (s *search) and(terms []Query) (set, error) {
	var rows set
	some := false
	for _, cost := range []int{cheap, dear, late} {
		for _, q := range terms {
			if costOf(q) != cost {
				continue
			}
			var err error
			if !some {
				rows, err = s.rowsOf(q)
			} else if rows.count > 0 {
				rows, err = s.among(rows, q)
			}
			if err != nil {
				return set{}, err
			}
			some = true
		}
	}
	if !some {
		return s.rowsOf(All{})
	}
	return rows, nil
}

// Cost classes for evaluating a query over the whole index.
const (
	cheap = iota
	dear
	late // evaluated last, when the other operands have left few rows
)

func costOf(q Query) int {
	switch q.(type) {
	case Equal, IDs, None:
		return cheap
	case Not, All:
		return late
	}
	return dear
}

// filterRows returns the subset of rows that match q. For a termMatcher, it scans terms only as
// long as that is cheaper than reading the record of each row.
func (s *search) among(rows set, q Query) (set, error) {
	if not, ok := q.(Not); ok {
		others, err := s.among(rows, not.Term)
		return rows.without(others), err
	}
	v, f, err := s.valuesOf(q)
	if err != nil {
		return set{}, err
	}
	if v == nil {
		others, err := s.rowsOf(q)
		return rows.and(others), err
	}
	const rowCost = 8 // reading a record costs as much as scanning this many terms
	s.allowed = rows.count * rowCost
	g := newGather(s.size)
	err = v.gather(s, g)
	s.allowed = 0
	if errors.Is(err, errDearer) {
		return s.lookedAt(rows, f, v)
	}
	return rows.and(g.set()), err
}

// errRecordsCheaper aborts a term scan that has become more expensive than reading the records of
// the remaining rows.
var errDearer = errors.New("dearer than a look at the rows")

// filterByRecords returns the subset of rows that have a matching term, by reading the record of
// each row.
func (s *search) lookedAt(rows set, f *Field, v values) (set, error) {
	var some []uint32
	for row := range rows.all() {
		r, err := s.look(row)
		if err != nil {
			return set{}, err
		}
		c, _, err := r.cell(f.number)
		if err != nil {
			return set{}, err
		}
		for rest := c.terms; len(rest) > 0; {
			var term []byte
			if term, rest, err = cutTerm(rest); err != nil {
				return set{}, err
			}
			if v.has(term) {
				some = append(some, row)
				break
			}
		}
	}
	return listSet(some), nil
}
