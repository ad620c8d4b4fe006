package timeseries

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// Entry is one data point of a series.
//
// A dead entry is the tombstone of a deleted entry, and has no values. In an incremental series,
// Tag identifies the replica of a live or dead entry. In a plain series, a dead entry has no tag.
type Entry struct {
	At     Instant
	Values []float64 // 1 to ValuesMax values with arbitrary bits; none if the entry is dead
	Tag    string    // at most TagBytesMax bytes; empty means no tag
	Dead   bool
	// Round is a version counter for merging: of two entries with the same key, the entry with the
	// higher round wins. It is incremented when a write replaces an entry that would otherwise win
	// the merge, or writes to a time that was deleted.
	Round uint32
}

// check returns an *InvalidError or a *LimitError if a segment cannot hold e.
func (e Entry) check() error {
	switch {
	case !e.At.inRange():
		return invalidf("the timestamp of an entry is outside the years 1 to 9999")
	case len(e.Values) > ValuesMax:
		return &LimitError{What: "values in an entry", Got: len(e.Values), Max: ValuesMax}
	case len(e.Tag) > TagBytesMax:
		return &LimitError{What: "bytes in a tag", Got: len(e.Tag), Max: TagBytesMax}
	case e.Dead && len(e.Values) != 0:
		return invalidf("the dead entry at %s has values", e.At)
	case !e.Dead && len(e.Values) == 0:
		return invalidf("the entry at %s has no values", e.At)
	}
	return nil
}

// Clone returns a copy of e that does not share its Values.
func (e Entry) Clone() Entry {
	e.Values = slices.Clone(e.Values)
	return e
}

// Equal reports whether e and o are bitwise equal.
func (e Entry) Equal(o Entry) bool {
	return e.At == o.At && e.Round == o.Round && e.Dead == o.Dead && e.Tag == o.Tag && compareValues(e.Values, o.Values) == 0
}

// compareValues compares two lists lexicographically, in the order of compareBits.
func compareValues(a, b []float64) int { return slices.CompareFunc(a, b, compareBits) }

// compareBits implements the total order of IEEE 754-2019, clause 5.10: negative NaN, -Inf,
// negative numbers, -0, 0, positive numbers, Inf, NaN.
func compareBits(a, b float64) int { return cmp.Compare(orderBits(a), orderBits(b)) }

// orderBits maps v to an unsigned integer that sorts in the order of compareBits. It inverts all
// bits of a negative number, and sets the sign bit of any other.
func orderBits(v float64) uint64 {
	bits := math.Float64bits(v)
	if bits&signBit != 0 {
		return ^bits
	}
	return bits | signBit
}

// winner returns the entry that wins when two replicas have entries with the same key. It prefers
// the higher round, then a dead entry to a live one, then more values, then greater values, and
// then the greater tag. Since it takes the maximum in a total order, merging is commutative,
// associative and idempotent.
func winner(a, b Entry) Entry {
	switch {
	case a.Round != b.Round:
		if a.Round > b.Round {
			return a
		}
		return b
	case a.Dead != b.Dead:
		if a.Dead {
			return a
		}
		return b
	case len(a.Values) != len(b.Values):
		if len(a.Values) > len(b.Values) {
			return a
		}
		return b
	}
	if c := cmp.Or(compareValues(a.Values, b.Values), strings.Compare(a.Tag, b.Tag)); c < 0 {
		return b
	}
	return a
}
