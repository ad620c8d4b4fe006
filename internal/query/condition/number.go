package condition

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/ticks"
)

// number is a number in canonical form. If the value is an integer that fits in an int64, it is in
// integer; otherwise it is in float. The other field is zero, so equal numbers are also equal under
// ==.
type number struct {
	integer int64
	float   float64
}

// toNumber returns v as a number. ok is false if v is not a number.
func toNumber(v jsondoc.Value) (n number, ok bool) {
	if i, ok := v.Int64(); ok {
		return number{integer: i}, true
	}
	f, ok := v.Float64()
	if f == math.Trunc(f) && -1<<63 <= f && f < 1<<63 {
		return number{integer: int64(f)}, ok
	}
	return number{float: f}, ok
}

func (n number) compare(m number) int {
	if n.float == 0 && m.float == 0 {
		return cmp.Compare(n.integer, m.integer)
	}
	if c := cmp.Compare(n.toFloat64(), m.toFloat64()); c != 0 {
		return c
	}
	// The values are equal as float64. Either both are the same float, or one is the float 2^63 and
	// the other is a smaller integer that was rounded up to it. That integer has float == 0, so it
	// compares as less.
	return cmp.Compare(n.float, m.float)
}

// toFloat64 returns the nearest float64.
func (n number) toFloat64() float64 {
	if n.float != 0 {
		return n.float
	}
	return float64(n.integer)
}

// String returns the shortest representation, as JavaScript writes it: 7, 184.5, 1e+21, 1e-7.
func (n number) String() string {
	if n.float == 0 {
		return strconv.FormatInt(n.integer, 10)
	}
	if magnitude := math.Abs(n.float); 1e-6 <= magnitude && magnitude < 1e21 {
		return strconv.FormatFloat(n.float, 'f', -1, 64)
	}
	return strings.Replace(strconv.FormatFloat(n.float, 'e', -1, 64), "e-0", "e-", 1)
}

// spanTicks returns the length of v, if v is a string with a time span.
func spanTicks(v jsondoc.Value) (number, bool) {
	if v.Kind() != jsondoc.String {
		return number{}, false
	}
	n, ok := ticks.Parse(v.Bytes(nil))
	return number{integer: n}, ok
}

// numberOrTicks is like toNumber, but also returns the length of a time span.
func numberOrTicks(v jsondoc.Value) (number, bool) {
	if n, ok := toNumber(v); ok {
		return n, true
	}
	return spanTicks(v)
}
