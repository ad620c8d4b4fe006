package numeric

import (
	"cmp"
	"math"
	"math/big"
	"math/bits"
	"strconv"
)

const (
	// exactBitsMax limits the digits of an intermediate result, to about 300 decimal places. A longer one
	// is rounded like a printed one, so that no expression takes unbounded time.
	exactBitsMax = 1024
	// safeExponent is an exponent up to which any int64 is in the range of a float64.
	safeExponent = 280
)

// New returns digits × 10^exponent.
func New(digits int64, exponent int32) Decimal { return Decimal{digits: digits, exponent: exponent} }

// NewWide is like New for digits of any size, which the caller must not modify afterwards.
func NewWide(digits *big.Int, exponent int32) Decimal {
	return Decimal{wide: digits, exponent: exponent}
}

// Parts returns the arguments of New or, if wide is not nil, of NewWide.
func (d Decimal) Parts() (digits int64, wide *big.Int, exponent int32) {
	return d.digits, d.wide, d.exponent
}

// HeapBytes returns the approximate size of what d refers to.
func (d Decimal) HeapBytes() int {
	if d.wide == nil {
		return 0
	}
	return 64 + d.wide.BitLen()/8
}

// FromFloat returns the shortest decimal that is nearest to f, which must be finite.
func FromFloat(f float64) Decimal {
	var buf [TextBytes]byte
	return Parse(strconv.AppendFloat(buf[:0], f, 'e', -1, 64))
}

// Float64 returns the nearest float64, which may be infinite.
func (d Decimal) Float64() float64 { return d.quotient(Decimal{digits: 1}) }

// Normalize prepares the result of an operation for the next one. It returns false on overflow.
func (d Decimal) Normalize() (_ Decimal, ok bool) {
	const safeBits, safeWideExponent = 256, 200
	exponent := max(d.exponent, -d.exponent)
	if d.wide == nil && exponent <= safeExponent || d.bigDigits().BitLen() <= safeBits && exponent <= safeWideExponent {
		return d, true
	}
	switch f := d.Float64(); {
	case math.IsInf(f, 0):
		return Decimal{}, false
	case f == 0 || d.bigDigits().BitLen() > exactBitsMax:
		return FromFloat(f), true
	}
	return d, true
}

// Sign returns -1, 0 or 1.
func (d Decimal) Sign() int {
	if d.wide != nil {
		return d.wide.Sign()
	}
	return cmp.Compare(d.digits, 0)
}

// Compare returns -1, 0 or 1 as d is less than, equal to or greater than other.
func (d Decimal) Compare(other Decimal) int { return d.Sub(other).Sign() }

// Abs returns the absolute value.
func (d Decimal) Abs() Decimal {
	if d.Sign() < 0 {
		return d.Neg()
	}
	return d
}

// Sub returns d - other.
func (d Decimal) Sub(other Decimal) Decimal { return d.Add(other.Neg()) }

// Mul returns d × other.
func (d Decimal) Mul(other Decimal) Decimal {
	exponent := d.exponent + other.exponent
	if product, ok := multiply(d.digits, other.digits); ok && d.wide == nil && other.wide == nil {
		return Decimal{digits: product, exponent: exponent}
	}
	return fromBig(new(big.Int).Mul(d.bigDigits(), other.bigDigits()), exponent)
}

func multiply(a, b int64) (product int64, ok bool) {
	high, low := bits.Mul64(magnitude(a), magnitude(b))
	return a * b, high == 0 && low <= math.MaxInt64
}

// Div returns the float64 nearest to d / other. It returns false if other is 0, or on overflow.
func (d Decimal) Div(other Decimal) (_ Decimal, ok bool) {
	if other.Sign() == 0 {
		return Decimal{}, false
	}
	f := d.quotient(other)
	if math.IsInf(f, 0) {
		return Decimal{}, false
	}
	return FromFloat(f), true
}

func (d Decimal) quotient(other Decimal) float64 {
	// A floating-point division rounds correctly if both operands are exact.
	const exactMax = 1 << 53
	if a, b, ok := align(d, other); ok && magnitude(a) <= exactMax && magnitude(b) <= exactMax {
		return float64(a) / float64(b)
	}
	exponent := min(d.exponent, other.exponent)
	f, _ := new(big.Rat).SetFrac(d.scaledTo(exponent), other.scaledTo(exponent)).Float64()
	return f
}

// Rem returns the remainder of d / other, which has the sign of d. It returns false if other is 0.
func (d Decimal) Rem(other Decimal) (_ Decimal, ok bool) {
	if other.Sign() == 0 {
		return Decimal{}, false
	}
	exponent := min(d.exponent, other.exponent)
	if a, b, ok := align(d, other); ok {
		return Decimal{digits: a % b, exponent: exponent}, true
	}
	a := d.scaledTo(exponent)
	return fromBig(a.Rem(a, other.scaledTo(exponent)), exponent), true
}

// Floor returns the greatest integer that is not above d.
func (d Decimal) Floor() Decimal {
	fraction, _ := d.Rem(New(1, 0))
	if fraction.Sign() < 0 {
		fraction = fraction.Add(New(1, 0))
	}
	return d.Sub(fraction)
}

// Ceil returns the least integer that is not below d.
func (d Decimal) Ceil() Decimal { return d.Neg().Floor().Neg() }

// Round rounds d to a number of decimal places, which may be negative. Halves round away from zero.
func (d Decimal) Round(places int32) Decimal {
	if d.exponent >= -places {
		return d
	}
	d = d.Add(New(5*int64(d.Sign()), -places-1))
	rest, _ := d.Rem(New(1, -places))
	return d.Sub(rest)
}

// align returns the digits of both numbers at the smaller of their exponents, if those fit.
func align(d, other Decimal) (a, b int64, ok bool) {
	shift := int(d.exponent - other.exponent)
	switch {
	case d.wide != nil || other.wide != nil || max(shift, -shift) >= len(powersOfTen):
		return 0, 0, false
	case shift < 0:
		b, ok = multiply(other.digits, powersOfTen[-shift])
		return d.digits, b, ok
	}
	a, ok = multiply(d.digits, powersOfTen[shift])
	return a, other.digits, ok
}

// scaledTo returns newly allocated digits of d for an exponent that is not above its own.
func (d Decimal) scaledTo(exponent int32) *big.Int {
	scale := new(big.Int)
	if shift := int(d.exponent - exponent); shift < len(powersOfTen) {
		scale.SetInt64(powersOfTen[shift])
	} else {
		scale.Exp(big.NewInt(10), big.NewInt(int64(shift)), nil)
	}
	return scale.Mul(scale, d.bigDigits())
}
