package linq

import (
	"math"
	"math/bits"

	dec "github.com/rookerydb/rookery/internal/query/linq/decimal"
)

// alignScales returns the coefficients of a and b at a common scale. ok is false if that overflows,
// or if one of them is not of kind smallDecimal.
func alignScales(a, b value) (x, y int64, scale int, ok bool) {
	if a.kind != smallDecimal || b.kind != smallDecimal {
		return 0, 0, 0, false
	}
	x, y, scale, ok = a.num, b.num, int(a.scale), true
	switch {
	case a.scale < b.scale:
		scale = int(b.scale)
		x, ok = mulInt64(x, powersOfTen[b.scale-a.scale])
	case a.scale > b.scale:
		y, ok = mulInt64(y, powersOfTen[a.scale-b.scale])
	}
	return x, y, scale, ok
}

// mulInt64 returns a * b, and false if that overflows.
func mulInt64(a, b int64) (int64, bool) {
	high, low := bits.Mul64(magnitude(a), magnitude(b))
	if high != 0 || low > math.MaxInt64 {
		return 0, false
	}
	if (a < 0) != (b < 0) {
		return -int64(low), true
	}
	return int64(low), true
}

func magnitude(n int64) uint64 {
	if n < 0 {
		return -uint64(n)
	}
	return uint64(n)
}

func compareNumbers(a, b value) int {
	if x, y, _, ok := alignScales(a, b); ok {
		return compareInts(x, y)
	}
	if a.kind != double && b.kind != double {
		return a.toDecimal().Cmp(b.toDecimal())
	}
	x, y := a.float(), b.float()
	switch {
	case x < y:
		return -1
	case x > y:
		return 1
	}
	return 0
}

// calculateSlow performs an operation whose operands or result do not fit kind smallDecimal. It
// computes exactly, or rounds like .NET's decimal. It uses float64 if an operand is a double, or if
// the result is too large or too small for a dec.Decimal.
func calculateSlow(a, b value, decimalOp func(a, b dec.Decimal) (dec.Decimal, bool), floatOp func(a, b float64) float64) value {
	typ := max(a.typ, b.typ) // the C# type of the result; kind is only the representation
	if typ != doubleType && a.kind != double && b.kind != double {
		if d, ok := decimalOp(a.toDecimal(), b.toDecimal()); ok {
			v := fromDecimal(d)
			v.typ = typ
			return v
		}
	}
	v := doubleValue(floatOp(a.float(), b.float()))
	v.typ = typ
	return v
}

// add returns a + b for two numbers. The fast path adds their coefficients x and y as int64 values,
// and applies unless that overflows. Without an overflow, the sum is greater than x if and only if
// y is positive.
func add(a, b value) value {
	if x, y, scale, ok := alignScales(a, b); ok {
		if sum := x + y; (sum > x) == (y > 0) {
			v := decimalValue(sum, scale)
			v.typ = max(a.typ, b.typ)
			return v
		}
	}
	return calculateSlow(a, b, dec.Decimal.Add, func(x, y float64) float64 { return x + y })
}

func negate(a value) value {
	switch {
	case a.kind == smallDecimal && a.num != math.MinInt64:
		return value{kind: smallDecimal, typ: a.typ, num: -a.num, scale: a.scale}
	case a.kind == double:
		v := doubleValue(-a.float())
		v.typ = a.typ
		return v
	}
	v := fromDecimal(a.toDecimal().Neg())
	v.typ = a.typ
	return v
}

func multiply(a, b value) value {
	if a.kind == smallDecimal && b.kind == smallDecimal && int(a.scale)+int(b.scale) <= scaleMax {
		if n, ok := mulInt64(a.num, b.num); ok {
			v := decimalValue(n, int(a.scale)+int(b.scale))
			v.typ = max(a.typ, b.typ)
			return v
		}
	}
	return calculateSlow(a, b, dec.Decimal.Mul, func(x, y float64) float64 { return x * y })
}

// divide returns a / b as C# does, truncating if both are integers. b must not be zero. The fast
// path excludes the divisor -1, for which the smallest int64 would overflow.
func divide(a, b value) value {
	if a.typ == integerType && b.typ == integerType {
		if a.kind == smallDecimal && b.kind == smallDecimal && b.num != -1 {
			return intValue(a.num / b.num)
		}
		return truncate(ratio(a, b)).withType(integerType)
	}
	return ratio(a, b)
}

// ratio returns a / b including its fraction. b must not be zero. The fast path handles quotients
// with a short, finite decimal expansion. It excludes the divisor -1, for which the smallest int64
// would overflow.
func ratio(a, b value) value {
	a.typ = max(a.typ, decimalType)
	if x, y, _, ok := alignScales(a, b); ok && y != -1 {
		quotient, rem := x/y, x%y
		if places := fractionDigits(rem, y); places >= 0 {
			high, low := bits.Mul64(magnitude(rem), uint64(powersOfTen[places]))
			fraction, _ := bits.Div64(high, low, magnitude(y))
			if scaled, ok := mulInt64(quotient, powersOfTen[places]); ok && magnitude(scaled)+fraction < math.MaxInt64 {
				if (x < 0) != (y < 0) {
					fraction = -fraction
				}
				v := decimalValue(scaled+int64(fraction), places)
				v.typ = max(a.typ, b.typ)
				return v
			}
		}
	}
	return calculateSlow(a, b, dec.Decimal.Quo, func(x, y float64) float64 { return x / y })
}

// fractionDigits returns a number of fractional digits that is enough to represent rem / y exactly,
// or -1 if that takes more than scaleMax. The expansion is finite only if rem cancels all prime
// factors of y other than 2 and 5.
func fractionDigits(rem, y int64) int {
	if rem == 0 {
		return 0
	}
	twos, fives, otherFactors := bits.TrailingZeros64(uint64(y)), 0, magnitude(y)
	otherFactors >>= twos
	for otherFactors%5 == 0 {
		otherFactors /= 5
		fives++
	}
	if n := max(twos, fives); n <= scaleMax && magnitude(rem)%otherFactors == 0 {
		return n
	}
	return -1
}

// remainder returns a % b. b must not be zero. As in divide and ratio, the fast path excludes the
// divisor -1.
func remainder(a, b value) value {
	if x, y, scale, ok := alignScales(a, b); ok && y != -1 {
		v := decimalValue(x%y, scale)
		v.typ = max(a.typ, b.typ)
		return v
	}
	return calculateSlow(a, b, func(a, b dec.Decimal) (dec.Decimal, bool) { return a.Rem(b), true }, math.Mod)
}

// truncate returns a without its fraction.
func truncate(a value) value { return roundToPlaces(a, 0, dec.ToZero) }

// floatRoundings holds the float64 function for each rounding mode.
var floatRoundings = [...]func(float64) float64{
	dec.ToEven: math.RoundToEven, dec.AwayFromZero: math.Round, dec.ToZero: math.Trunc, dec.Down: math.Floor, dec.Up: math.Ceil,
}

// roundToPlaces rounds a to at most the given number of fractional digits.
func roundToPlaces(a value, places int, mode dec.Rounding) value {
	if a.kind != double {
		if int(a.scale) <= places {
			return a
		}
		if a.kind == smallDecimal && places == 0 && mode == dec.ToZero {
			return value{kind: smallDecimal, typ: a.typ, num: a.num / powersOfTen[a.scale]}
		}
		if d, ok := a.toDecimal().Round(places, mode); ok {
			v := fromDecimal(d)
			v.typ = a.typ
			return v
		}
	}
	places = min(places, scaleMax)
	f := floatRoundings[mode](a.float() * float64(powersOfTen[places]))
	if size := math.Abs(f); size < 1<<53 || places == 0 && size < 1<<63 {
		v := decimalValue(int64(f), places)
		v.typ = a.typ
		return v
	}
	return a // a is too large for a float64 to have that many fractional digits
}
