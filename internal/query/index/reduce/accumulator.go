package reduce

import (
	"bytes"
	"cmp"
	"math/big"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/ticks"
	"github.com/rookerydb/rookery/internal/base/timestamp"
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

	count    int64   // the values that were used
	number   decimal // their sum, or the extreme value unless isString is set
	isString bool    // the extreme value is a string other than a time span
	text     []byte  // the extreme string or time span; empty for a number
	sortKey  []byte  // the form in which text is compared if isString is set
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
		a.offerNumber(parseDecimal(v.Raw()), nil)
	case kind == jsondoc.String && isExtreme:
		a.offerString(v.Bytes(nil))
	case !isExtreme:
		if n, ok := summand(v); ok {
			a.number = a.number.add(n)
			a.count++
		}
	}
}

// summand returns the value of a number, or the ticks of a time span.
func summand(v jsondoc.Value) (n decimal, ok bool) {
	switch v.Kind() {
	case jsondoc.Number:
		return parseDecimal(v.Raw()), true
	case jsondoc.String:
		var buf [64]byte
		if length, ok := ticks.Parse(v.Bytes(buf[:0])); ok {
			return parseDecimal(strconv.AppendInt(buf[:0], length, 10)), true
		}
	default:
	}
	return n, false
}

// addPartialSum adds the sum of count numbers.
func (a *Accumulator) addPartialSum(sum jsondoc.Value, count int64) {
	a.number = a.number.add(parseDecimal(sum.Raw()))
	a.count += count
}

// offerNumber compares a number, or the ticks of the time span spanText. The text breaks ties.
func (a *Accumulator) offerNumber(n decimal, spanText []byte) {
	order := -1
	if !a.isString {
		order = cmp.Or(n.compare(a.number), bytes.Compare(spanText, a.text))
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
		a.offerNumber(parseDecimal(strconv.AppendInt(buf[:0], length, 10)), s)
		return
	}
	sortKey, isTime := timestamp.AppendCanonical(buf[:0], s)
	if !isTime {
		sortKey = s
	}
	if a.StringKey != nil {
		sortKey = a.StringKey(s)
	} else {
		sortKey = bytes.Map(scalar.FoldRune, sortKey)
	}
	order := 1
	if a.isString {
		order = cmp.Or(bytes.Compare(sortKey, a.sortKey), bytes.Compare(s, a.text))
	}
	if a.isNewExtreme(order) {
		a.text = append(a.text[:0], s...)
		a.sortKey, a.isString = sortKey, true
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
		var buf [numberBytes]byte
		return parseDecimal(strconv.AppendFloat(buf[:0], a.number.divide(a.count), 'e', -1, 64)).appendText(dst)
	}
	return a.number.appendText(dst)
}

// compare returns -1, 0 or 1 as d is less than, equal to or greater than other.
func (d decimal) compare(other decimal) int {
	difference := d.add(other.negate())
	if difference.wide != nil {
		return difference.wide.Sign()
	}
	return cmp.Compare(difference.digits, 0)
}

// divide returns the float64 nearest to d / n. n must be positive.
func (d decimal) divide(n int64) float64 {
	// A floating-point division rounds correctly if both operands are exact.
	const exactMax = 1 << 53
	if scale := int(-d.exponent); d.wide == nil && scale >= 0 && scale < len(powersOfTen) &&
		magnitude(d.digits) <= exactMax && n <= exactMax/powersOfTen[scale] {
		return float64(d.digits) / float64(n*powersOfTen[scale])
	}
	exact, _ := new(big.Rat).SetString(d.bigDigits().String() + "e" + strconv.Itoa(int(d.exponent)))
	quotient, _ := exact.Quo(exact, big.NewRat(n, 1)).Float64()
	return quotient
}
