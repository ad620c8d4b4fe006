package inverted

import "bytes"

// termRange is a Range query, prepared for its field: the terms between two bounds. lowExclusive
// and highExclusive exclude the bound itself from the range.
type termRange struct {
	field                       *Field
	low, high                   []byte // nil if unbounded
	lowExclusive, highExclusive bool
	buf                         []byte
}

func newTermRange(f *Field, q *Range) *termRange {
	r := &termRange{field: f, lowExclusive: q.LowExclusive, highExclusive: q.HighExclusive}
	if q.Low != nil && !q.Low.IsNull() {
		r.low = f.appendQueryTerm(nil, *q.Low)
	}
	if q.High != nil && !q.High.IsNull() {
		r.high = f.appendQueryTerm(nil, *q.High)
	}
	return r
}

// matches reports whether a term is in the range. If the bounds are strings, a number is compared
// by its text.
func (r *termRange) matches(term []byte) bool {
	switch {
	case r.isUnbounded():
		return true
	case r.isNumeric():
		return term[0] == markNumber && r.containsTerm(term)
	case term[0] == markNumber:
		var buf [64]byte
		text, _ := termText(buf[:0], term)
		r.buf = appendStringTerm(r.buf[:0], text, true)
		return r.containsTerm(r.buf)
	}
	return term[0] == markText && r.containsTerm(term)
}

func (r *termRange) isUnbounded() bool { return r.low == nil && r.high == nil }

func (r *termRange) isNumeric() bool {
	return r.low != nil && r.low[0] == markNumber || r.high != nil && r.high[0] == markNumber
}

// containsTerm reports whether the bytes of term are between the bounds. Unlike matches, it neither
// checks the kind of the term nor converts a number to text.
func (r *termRange) containsTerm(term []byte) bool {
	if r.low != nil {
		if c := bytes.Compare(term, r.low); c < 0 || c == 0 && r.lowExclusive {
			return false
		}
	}
	return r.high == nil || !r.isAbove(term)
}

// isAbove reports whether a term is above the upper bound.
func (r *termRange) isAbove(term []byte) bool {
	if r.high == nil {
		return false
	}
	c := bytes.Compare(term, r.high)
	return c > 0 || c == 0 && r.highExclusive
}

// collect adds the rows that have a value in the range to builder. If the bounds are strings, that
// includes the rows with a number whose text is in the range.
func (r *termRange) collect(s *searcher, builder *rowSetBuilder) error {
	switch {
	case r.isUnbounded():
		return s.collectTerm(builder, metaField, metaTerm(markPresent, r.field.number))
	case r.isNumeric():
		return r.collectKind(s, builder, markNumber)
	}
	if err := r.collectKind(s, builder, markText); err != nil {
		return err
	}
	var from []byte
	if r.low != nil {
		from, _ = termText(nil, r.low)
	}
	return s.collectNumbers(builder, r.field, from, func(text []byte) (matches, more bool) {
		r.buf = appendStringTerm(r.buf[:0], text, true)
		return r.containsTerm(r.buf), !r.isAbove(r.buf)
	})
}

// collectKind adds the rows that have a term with the given marker in the range.
func (r *termRange) collectKind(s *searcher, builder *rowSetBuilder, mark byte) error {
	from, to := r.keyRange(mark)
	return s.collectKeyRange(builder, r.field, from, to, r.containsTerm)
}
