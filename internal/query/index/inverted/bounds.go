package inverted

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
// reports whether r has any bounds. It need not find the tightest bounds.
func (r *termRange) narrow(q Query) bool {
	switch q := q.(type) {
	case And:
		for _, term := range q.Terms {
			r.narrow(term)
		}
	case Boost:
		r.narrow(q.Term)
	case Equal:
		if q.Field == r.field.Name && !q.Value.IsNull() {
			term := r.field.appendQueryTerm(nil, q.Value)
			r.mergeBounds(&termRange{field: r.field, low: term, high: term})
		}
	case Range:
		if q.Field == r.field.Name {
			r.mergeBounds(newTermRange(r.field, &q))
		}
	case Match:
		if q.Field == r.field.Name && q.Pattern == Prefix && r.isUnbounded() {
			*r = *newPrefixRange(r.field, q.Text)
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

// mergeBounds copies from other each bound that r lacks. It ignores other if one range is of
// numbers and the other of strings.
func (r *termRange) mergeBounds(other *termRange) {
	if spans := newSpanRange(other); spans != nil {
		if spans.convert {
			return // the matching terms are not contiguous
		}
		other = spans.written
	}
	if !r.isUnbounded() && !other.isUnbounded() && r.isNumeric() != other.isNumeric() {
		return
	}
	if r.low == nil {
		r.low, r.lowExclusive = other.low, other.lowExclusive
	}
	if r.high == nil {
		r.high, r.highExclusive = other.high, other.highExclusive
	}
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
