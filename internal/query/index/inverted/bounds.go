package inverted

// boundsOf returns a range such that every row that matches q has a value of f within it, or nil if
// no such range is known. A scan in the order of f can start and end at these bounds.
func boundsOf(q Query, f *Field) *interval {
	r := &interval{field: f}
	if f.isFullText() || !r.narrow(q) {
		return nil
	}
	return r
}

// narrow adopts the bounds that q implies, as long as they are of one kind, and reports whether r
// has any bounds. It need not find the tightest ones.
func (r *interval) narrow(q Query) bool {
	switch q := q.(type) {
	case And:
		for _, term := range q.Terms {
			r.narrow(term)
		}
	case Boost:
		r.narrow(q.Term)
	case Equal:
		if q.Field == r.field.Name && !q.Value.IsNull() {
			term := r.field.appendSought(nil, q.Value)
			r.take(&interval{low: term, high: term})
		}
	case Range:
		if q.Field == r.field.Name {
			r.take(newInterval(r.field, &q))
		}
	}
	return !r.isOpen()
}

func (r *interval) take(other *interval) {
	if !r.isOpen() && !other.isOpen() && r.hasNumbers() != other.hasNumbers() {
		return
	}
	if r.low == nil {
		r.low, r.lowOpen = other.low, other.lowOpen
	}
	if r.high == nil {
		r.high, r.highOpen = other.high, other.highOpen
	}
}

// keyRange returns the keys between which the terms of one kind in the range are stored. It
// includes all long terms that share their key prefix with a bound.
func (r *interval) keys(mark byte) (from, to []byte) {
	from, to = keyOf(r.field.number, []byte{mark}), keyOf(r.field.number, []byte{mark + 1})
	if r.low != nil {
		from = keyOf(r.field.number, r.low[:min(len(r.low), termBytesMax)])
		if r.lowOpen && !isLong(r.low) {
			from = behind(from)
		}
	}
	if r.high != nil {
		to = keyOf(r.field.number, r.high[:min(len(r.high), termBytesMax)])
		if !r.highOpen || isLong(r.high) {
			to = behind(to)
		}
	}
	return from, to
}
