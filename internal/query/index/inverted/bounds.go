package inverted

import "bytes"

// impliedBounds returns a range that contains the value of f in every row that matches q, or nil if
// no such range is known. A scan in the order of f can start and end at these bounds. A matching
// row with several values in f is the exception: its values may be outside the range, since each
// operand of an And may be matched by another value.
func impliedBounds(q Query, f *Field) *termRange {
	r := &termRange{field: f}
	if f.isFullText() || !r.narrow(q) {
		return nil
	}
	return r
}

// narrow adopts the bounds that q implies, as long as they are all numbers or all strings, and
// reports whether r has any bounds.
func (r *termRange) narrow(q Query) bool {
	switch q := q.(type) {
	case And:
		for _, term := range q.Terms {
			r.narrow(term)
		}
	case Or:
		if hull := hullOfBounds(q.Terms, r.field); hull != nil {
			r.intersect(hull)
		}
	case Boost:
		r.narrow(q.Term)
	case Equal:
		if q.Field == r.field.Name && !q.Value.IsNull() {
			term := r.field.appendQueryTerm(nil, q.Value)
			if term[0] >= markNumber {
				r.mergeBounds(&termRange{field: r.field, low: term, high: term})
			}
		}
	case Range:
		if q.Field == r.field.Name {
			r.mergeBounds(newTermRange(r.field, &q))
		}
	case Match:
		if q.Field == r.field.Name && q.Pattern == Prefix {
			r.intersect(newPrefixRange(r.field, q.Text))
		}
	}
	return !r.isUnbounded()
}

// newPrefixRange returns a range whose keyRange holds the strings that begin with prefix. Its bounds
// lack the terminator of a term.
func newPrefixRange(f *Field, prefix string) *termRange {
	term := appendStringTerm(nil, []byte(f.FoldCase(prefix)), true)
	return &termRange{field: f, low: term[:len(term)-2], high: term[:len(term)-2]}
}

// hullOfBounds returns a range that contains the implied bounds of all operands, or nil if there is none.
func hullOfBounds(operands []Query, f *Field) (hull *termRange) {
	mark := byte(0)
	for _, q := range operands {
		if _, isFalse := q.(None); isFalse {
			continue
		}
		switch r := impliedBounds(q, f); {
		case r == nil, hull != nil && r.mark() != mark:
			return nil
		case hull == nil:
			hull, mark = r, r.mark()
		default:
			hull.adoptBounds(r, mark, -1)
		}
	}
	return hull
}

// mergeBounds is like intersect, for bounds that may be time spans.
func (r *termRange) mergeBounds(other *termRange) {
	if spans := newSpanRange(other); spans == nil {
		r.intersect(other)
	} else if !spans.convert { // Otherwise the matching terms are not contiguous.
		r.intersect(spans.written)
	}
}

// intersect narrows r to other, unless one range is of numbers and the other of strings.
func (r *termRange) intersect(other *termRange) {
	switch {
	case r.isUnbounded():
		*r = *other
	case r.mark() == other.mark():
		r.adoptBounds(other, r.mark(), 1)
	}
}

// adoptBounds copies each bound of other that is tighter if direction is 1, or wider if it is -1.
func (r *termRange) adoptBounds(other *termRange, mark byte, direction int) {
	from, to := r.keyRange(mark)
	otherFrom, otherTo := other.keyRange(mark)
	if bytes.Compare(otherFrom, from) == direction {
		r.low, r.lowExclusive = other.low, other.lowExclusive
	}
	if bytes.Compare(to, otherTo) == direction {
		r.high, r.highExclusive = other.high, other.highExclusive
	}
}

// mark returns the marker of the bounds.
func (r *termRange) mark() byte {
	if r.isNumeric() {
		return markNumber
	}
	return markText
}

// keyRange returns the range of keys [from, to) that holds the terms within r. mark is the marker
// of these terms: markNumber or markText. A long term is truncated in its key, so the result
// includes all long terms that share their key prefix with a bound, even if they are outside r.
func (r *termRange) keyRange(mark byte) (from, to []byte) {
	from, to = fieldKey(r.field.number, []byte{mark}), fieldKey(r.field.number, []byte{mark + 1})
	if r.low != nil {
		from = fieldKey(r.field.number, r.low[:min(len(r.low), termBytesMax)])
		if r.lowExclusive && !isLongTerm(r.low) {
			from = prefixEnd(from)
		}
	}
	if r.high != nil {
		to = fieldKey(r.field.number, r.high[:min(len(r.high), termBytesMax)])
		if !r.highExclusive || isLongTerm(r.high) {
			to = prefixEnd(to)
		}
	}
	return from, to
}
