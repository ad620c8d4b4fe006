package linq

import (
	"math"
	"strconv"
	"strings"

	dec "github.com/rookerydb/rookery/internal/query/linq/decimal"
)

// Numbers are exact within the range of .NET's decimal type, which dec.Decimal implements. A number
// has one of three kinds (value.kind). Numbers of up to 18 digits, which is nearly all, have the
// kind smallDecimal, and longer ones have the kind wideDecimal. Anything beyond that range has the
// kind double, and is a float64.
//
// The kind is the representation, and is independent of the C# type (numberType): an int or a
// double of C# usually has the kind smallDecimal too. So 0.1 + 0.2 is 0.3 whatever the C# type. The
// type only determines what happens to a result that cannot be represented exactly.

// numberType is the C# type of a number. The result of an operation has the greater type of its
// operands. The constants start at -2, so that the zero value is decimalType.
type numberType int8

const (
	integerType   numberType = iota - 2 // int, long: division truncates
	storedInteger                       // from a document, without a fraction; see Options.IntegerDivision
	decimalType                         // decimal, and all other numbers from documents
	doubleType                          // double, float: inexact results are float64
)

// scaleMax is the maximum number of fractional digits of kind smallDecimal. It is also the number
// of digits that always fit in an int64.
const scaleMax = 18

var powersOfTen = func() (p [scaleMax + 1]int64) {
	p[0] = 1
	for i := 1; i < len(p); i++ {
		p[i] = 10 * p[i-1]
	}
	return p
}()

// parseNumber parses a JSON number.
func parseNumber(s string) value {
	var n int64
	scale, digits, afterPoint := 0, 0, false
	for i := range len(s) {
		switch c := s[i]; {
		case c == '-' && i == 0:
			continue
		case c == '.' && !afterPoint:
			afterPoint = true
			continue
		case !isDigit(c) || digits == scaleMax:
			return parseNumberSlow(s)
		default:
			n = 10*n + int64(c-'0')
		}
		if n != 0 {
			digits++
		}
		if afterPoint {
			scale++
		}
	}
	if scale > scaleMax {
		return parseNumberSlow(s)
	}
	if strings.HasPrefix(s, "-") {
		n = -n
	}
	return decimalValue(n, scale)
}

// parseNumberSlow is the slow path of parseNumber, for numbers with an exponent or many digits.
func parseNumberSlow(s string) value {
	if d, ok := dec.Parse(s); ok {
		return fromDecimal(d)
	}
	f, _ := strconv.ParseFloat(s, 64)
	v := doubleValue(f)
	v.typ = decimalType
	return v
}

// decimalValue returns n / 10^scale, without trailing zeros.
func decimalValue(n int64, scale int) value {
	for scale > 0 && n%10 == 0 {
		n /= 10
		scale--
	}
	return value{kind: smallDecimal, num: n, scale: int8(scale)}
}

// intValue returns n as a C# integer.
func intValue(n int64) value { return value{kind: smallDecimal, typ: integerType, num: n} }

func doubleValue(f float64) value {
	return value{kind: double, typ: doubleType, num: int64(math.Float64bits(f))}
}

// fromDecimal returns d with kind smallDecimal if it fits, and otherwise with kind wideDecimal.
func fromDecimal(d dec.Decimal) value {
	if n, scale, ok := d.Int64(); ok && scale <= scaleMax {
		return value{kind: smallDecimal, num: n, scale: int8(scale)}
	}
	low, high, scale, negative := d.Parts()
	return value{kind: wideDecimal, num: int64(low), high: high, scale: int8(scale), negative: negative}
}

// toDecimal converts v, which must have kind smallDecimal or wideDecimal.
func (v value) toDecimal() dec.Decimal {
	if v.kind == wideDecimal {
		return dec.FromParts(uint64(v.num), v.high, uint8(v.scale), v.negative)
	}
	return dec.FromParts(magnitude(v.num), 0, uint8(v.scale), v.num < 0)
}

// withType returns the number v with the C# type t.
func (v value) withType(t numberType) value {
	switch {
	case v.typ == t:
		return v
	case v.kind == double && t == decimalType: // convert through its shortest text
		if d, ok := dec.Parse(string(appendNumber(nil, v))); ok {
			return fromDecimal(d)
		}
	case v.kind == wideDecimal && t == doubleType:
		return doubleValue(v.float())
	}
	v.typ = t
	return v
}

// float returns the value of a number, rounded to a float64.
func (v value) float() float64 {
	switch {
	case v.kind == double:
		return math.Float64frombits(uint64(v.num))
	case v.kind == wideDecimal:
		return v.toDecimal().Float64()
	case v.scale == 0:
		return float64(v.num)
	case -1<<53 < v.num && v.num < 1<<53:
		// Both operands are exact, as are all powers of ten up to 10^22, so the division rounds
		// only once.
		return float64(v.num) / float64(powersOfTen[v.scale])
	}
	f, _ := strconv.ParseFloat(string(appendNumber(nil, v)), 64)
	return f
}

// int truncates a number to an int64, saturating if it is out of range.
func (v value) int() int64 {
	if v = truncate(v); v.kind == smallDecimal {
		return v.num
	}
	if v.float() < 0 {
		return math.MinInt64
	}
	return math.MaxInt64
}

// appendNumber appends v as a JSON number.
func appendNumber(dst []byte, v value) []byte {
	switch {
	case v.kind == double:
		return strconv.AppendFloat(dst, v.float(), 'g', -1, 64)
	case v.kind == wideDecimal:
		return v.toDecimal().Append(dst)
	case v.scale == 0:
		return strconv.AppendInt(dst, v.num, 10)
	}
	if v.num < 0 {
		dst = append(dst, '-')
	}
	n, unit := magnitude(v.num), uint64(powersOfTen[v.scale])
	dst = append(strconv.AppendUint(dst, n/unit, 10), '.')
	start := len(dst)
	// Adding unit puts a 1 before the fraction, which preserves its leading zeros. The copy removes
	// that 1.
	dst = strconv.AppendUint(dst, n%unit+unit, 10)
	copy(dst[start:], dst[start+1:])
	return dst[:len(dst)-1]
}

// parseLenientNumber parses a finite number that need not be in JSON syntax.
func parseLenientNumber(s string) (value, bool) {
	s = strings.TrimPrefix(s, "+")
	f, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsInf(f, 0) || math.IsNaN(f) {
		return value{}, false
	}
	return parseNumber(s), true
}
