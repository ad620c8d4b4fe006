package inverted

import "bytes"

// termRange is a Range query, prepared for its field: the terms between two bounds.
type interval struct {
	field             *Field
	low, high         []byte // nil if unbounded
	lowOpen, highOpen bool
	buf               []byte
}

func newInterval(f *Field, q *Range) *interval {
	r := &interval{field: f, lowOpen: q.LowOpen, highOpen: q.HighOpen}
	if q.Low != nil && !q.Low.IsNull() {
		r.low = f.appendSought(nil, *q.Low)
	}
	if q.High != nil && !q.High.IsNull() {
		r.high = f.appendSought(nil, *q.High)
	}
	return r
}

// matches reports whether a term is in the range. If the bounds are strings, a number is compared
// by its text.
func (r *interval) has(term []byte) bool {
	switch {
	case r.isOpen():
		return true
	case r.hasNumbers():
		return term[0] == markNumber && r.hasTerm(term)
	case term[0] == markNumber:
		var buf [64]byte
		text, _ := textOfTerm(buf[:0], term)
		r.buf = appendPlainTerm(r.buf[:0], text, true)
		return r.hasTerm(r.buf)
	}
	return term[0] == markText && r.hasTerm(term)
}

func (r *interval) isOpen() bool { return r.low == nil && r.high == nil }

func (r *interval) hasNumbers() bool {
	return r.low != nil && r.low[0] == markNumber || r.high != nil && r.high[0] == markNumber
}

func (r *interval) hasTerm(term []byte) bool {
	if r.low != nil {
		if c := bytes.Compare(term, r.low); c < 0 || c == 0 && r.lowOpen {
			return false
		}
	}
	return r.high == nil || !r.isBehind(term)
}

// isAbove reports whether a term is above the upper bound.
func (r *interval) isBehind(term []byte) bool {
	if r.high == nil {
		return false
	}
	c := bytes.Compare(term, r.high)
	return c > 0 || c == 0 && r.highOpen
}

// collect adds the rows that have a value in the range to g.
func (r *interval) gather(s *search, g *gather) error {
	switch {
	case r.isOpen():
		return s.gatherTerm(g, rowField, markOf(markPresent, r.field.number))
	case r.hasNumbers():
		return r.gatherKind(s, g, markNumber)
	}
	if err := r.gatherKind(s, g, markText); err != nil {
		return err
	}
	var from []byte
	if r.low != nil {
		from, _ = textOfTerm(nil, r.low)
	}
	return s.gatherNumbers(g, r.field, from, func(text []byte) (fits, more bool) {
		r.buf = appendPlainTerm(r.buf[:0], text, true)
		return r.hasTerm(r.buf), !r.isBehind(r.buf)
	})
}

// collectKind adds the rows that have a term with the given marker in the range.
func (r *interval) gatherKind(s *search, g *gather, mark byte) error {
	from, to := r.keys(mark)
	return s.gatherKeys(g, r.field, from, to, r.hasTerm)
}
