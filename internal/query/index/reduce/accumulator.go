package reduce

import (
	"bytes"
	"cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/ticks"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// Operator is an aggregate function over the values of a field.
type Operator uint8

// A time span counts as its number of ticks. OpSum and OpAvg use only numbers. OpMin and OpMax also
// use strings, which sort after all numbers. Other values are ignored.
const (
	OpSum Operator = iota
	OpAvg
	OpMin
	OpMax
)

// Accumulator computes one aggregate. Its result does not depend on the order of the values.
type Accumulator struct {
	Op Operator
	// StringKey returns a newly allocated key by which a string is ordered. If it is nil, strings are
	// compared case-insensitively.
	StringKey func(s []byte) []byte

	count    int64           // the values that were used
	number   numeric.Decimal // their sum, or the extreme value unless isString is set
	isString bool            // the extreme value is a string other than a time span
	text     []byte          // the extreme string or time span; empty for a number
	sortKey  []byte          // the form in which text is compared if isString is set
}

// Add adds v, or all its items if it is an array. It does not retain v.
func (a *Accumulator) Add(v jsondoc.Value) {
	isExtreme := a.Op == OpMin || a.Op == OpMax
	switch kind := v.Kind(); {
	case kind == jsondoc.Array:
		for item := range v.Items() {
			a.Add(item)
		}
	case kind == jsondoc.Number && isExtreme:
		a.offerNumber(numeric.Parse(v.Raw()), nil)
	case kind == jsondoc.String && isExtreme:
		a.offerString(v.Bytes(nil))
	case !isExtreme:
		if n, ok := Summand(v); ok {
			a.number = a.number.Add(n)
			a.count++
		}
	}
}

// MergeExtreme takes over the minimum or maximum of another accumulator with the same operator, if that
// is more extreme. The other one must not be used afterwards.
func (a *Accumulator) MergeExtreme(other *Accumulator) {
	var order int
	switch {
	case a.isString && other.isString:
		order = bytes.Compare(other.sortKey, a.sortKey)
	case a.isString:
		order = -1
	case other.isString:
		order = 1
	default:
		order = other.number.Compare(a.number)
	}
	if other.count > 0 && a.isNewExtreme(cmp.Or(order, bytes.Compare(other.text, a.text))) {
		*a = *other
	}
}

// HeapBytes returns the size of what a refers to.
func (a *Accumulator) HeapBytes() int { return cap(a.text) + cap(a.sortKey) + a.number.HeapBytes() }

// Summand returns the value of a number, or the ticks of a time span.
func Summand(v jsondoc.Value) (n numeric.Decimal, ok bool) {
	switch v.Kind() {
	case jsondoc.Number:
		return numeric.Parse(v.Raw()), true
	case jsondoc.String:
		var buf [64]byte
		if length, ok := ticks.Parse(v.Bytes(buf[:0])); ok {
			return numeric.New(length, 0), true
		}
	default:
	}
	return n, false
}

// AddPartialSum adds the sum of count numbers.
func (a *Accumulator) AddPartialSum(sum numeric.Decimal, count int64) {
	a.number = a.number.Add(sum)
	a.count += count
}

// offerNumber compares a number, or the ticks of the time span spanText. The text breaks ties.
func (a *Accumulator) offerNumber(n numeric.Decimal, spanText []byte) {
	order := -1
	if !a.isString {
		order = cmp.Or(n.Compare(a.number), bytes.Compare(spanText, a.text))
	}
	if a.isNewExtreme(order) {
		a.number, a.isString = n, false
		a.text = append(a.text[:0], spanText...)
	}
	a.count++
}

// offerString compares strings as an order by clause does: time spans by length, and times in UTC.
// Their bytes break ties.
func (a *Accumulator) offerString(s []byte) {
	var buf [timestamp.TextBytes]byte
	if length, ok := ticks.Parse(s); ok {
		a.offerNumber(numeric.New(length, 0), s)
		return
	}
	sortKey, isTime := timestamp.AppendCanonical(buf[:0], s)
	if !isTime {
		sortKey = s
	}
	if a.StringKey != nil {
		sortKey = a.StringKey(s)
	} else {
		sortKey = scalar.AppendFolded(make([]byte, 0, 64), sortKey)
	}
	order := 1
	if a.isString {
		order = cmp.Or(bytes.Compare(sortKey, a.sortKey), bytes.Compare(s, a.text))
	}
	if a.isNewExtreme(order) {
		a.text = append(a.text[:0], s...)
		a.sortKey, a.isString = append(a.sortKey[:0], sortKey...), true
	}
	a.count++
}

// isNewExtreme reports whether a value replaces the current extreme, given its order relative to
// that extreme.
func (a *Accumulator) isNewExtreme(order int) bool {
	return a.count == 0 || a.Op == OpMin && order < 0 || a.Op == OpMax && order > 0
}

// AppendJSON appends the result. Without any usable value, a sum is 0 and the others are null. An
// average is the float64 nearest to the exact quotient.
func (a *Accumulator) AppendJSON(dst []byte) []byte {
	switch {
	case a.count == 0 && a.Op != OpSum:
		return append(dst, "null"...)
	case a.isString || len(a.text) > 0:
		return jsondoc.AppendString(dst, string(a.text))
	case a.Op == OpAvg:
		average, _ := a.number.Div(numeric.New(a.count, 0)) // It lies between two of the values.
		return average.Append(dst)
	}
	return a.number.Append(dst)
}
