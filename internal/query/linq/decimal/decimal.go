package decimal

import (
	"math/big"
	"math/bits"
	"strconv"
)

const (
	// ScaleMax is the maximum number of digits after the decimal point.
	ScaleMax = 28
	// float64Digits is the number of significant digits that identify a float64 exactly. A result
	// with fewer digits after rounding is rejected, because a float64 would be more precise.
	float64Digits = 17
)

// Decimal is a decimal number. high and low form a 96-bit coefficient, and scale is the number of
// its digits after the decimal point. The fraction never has trailing zeros, so equal numbers
// compare equal with ==. The zero value is 0.
type Decimal struct {
	low      uint64
	high     uint32
	scale    uint8
	negative bool
}

// Int64 returns d as n / 10^scale. ok is false if the coefficient does not fit in an int64.
func (d Decimal) Int64() (n int64, scale int, ok bool) {
	if d.high != 0 || d.low > 1<<63-1 {
		return 0, 0, false
	}
	if n = int64(d.low); d.negative {
		n = -n
	}
	return n, int(d.scale), true
}

// Parts returns the components of d, for FromParts.
func (d Decimal) Parts() (low uint64, high uint32, scale uint8, negative bool) {
	return d.low, d.high, d.scale, d.negative
}

// FromParts is the inverse of Parts.
func FromParts(low uint64, high uint32, scale uint8, negative bool) Decimal {
	return Decimal{low, high, scale, negative}
}

func (d Decimal) coefficient() uint192 { return uint192{low: d.low, mid: uint64(d.high)} }

// alignScales returns the coefficients of d and e, converted to a common scale.
func alignScales(d, e Decimal) (x, y uint192, scale int) {
	x, y, scale = d.coefficient(), e.coefficient(), int(max(d.scale, e.scale))
	return x.mulPow10(scale - int(d.scale)), y.mulPow10(scale - int(e.scale)), scale
}

// Neg returns -d.
func (d Decimal) Neg() Decimal {
	d.negative = !d.negative && (d.low != 0 || d.high != 0)
	return d
}

// Cmp returns -1, 0 or 1 if d is less than, equal to or greater than e.
func (d Decimal) Cmp(e Decimal) int {
	if d.negative != e.negative {
		if d.negative {
			return -1
		}
		return 1
	}
	x, y, _ := alignScales(d, e)
	if d.negative {
		return y.compare(x)
	}
	return x.compare(y)
}

// Add returns d + e. ok is false on overflow.
func (d Decimal) Add(e Decimal) (sum Decimal, ok bool) {
	x, y, scale := alignScales(d, e)
	switch {
	case d.negative == e.negative:
		return fit(x.add(y), scale, d.negative, false)
	case x.compare(y) < 0:
		return fit(y.sub(x), scale, e.negative, false)
	}
	return fit(x.sub(y), scale, d.negative, false)
}

// Mul returns d * e. ok is false on overflow, or if the product is so small that a float64 would be
// more precise.
func (d Decimal) Mul(e Decimal) (product Decimal, ok bool) {
	x := d.coefficient()
	p := x.mul(e.low)
	if e.high != 0 {
		q := x.mul(uint64(e.high))
		p = p.add(uint192{mid: q.low, high: q.mid})
	}
	return fit(p, int(d.scale)+int(e.scale), d.negative != e.negative, false)
}

// Quo returns d / e; e must not be 0. ok is false on overflow, or if the quotient is so small that
// a float64 would be more precise.
func (d Decimal) Quo(e Decimal) (quotient Decimal, ok bool) {
	x, y := d.coefficient(), e.coefficient()
	scale, negative := int(d.scale)-int(e.scale), d.negative != e.negative
	if y.mid != 0 {
		return quoWide(x, y, scale, negative)
	}
	q, rem := x.quo(y.low)
	// Long division: compute 19 more digits at a time, until the quotient is exact or is wider than
	// a coefficient. In the second case the function fit drops at least one digit, which it needs
	// to decide the direction of rounding.
	for rem != 0 && q.bitLen() <= bitsMax {
		high, low := bits.Mul64(rem, powersOfTen[chunkDigits])
		var nextDigits uint64
		nextDigits, rem = bits.Div64(high, low, y.low)
		q, scale = q.mulPow10(chunkDigits).add(uint192{low: nextDigits}), scale+chunkDigits
	}
	return fit(q, scale, negative, rem != 0)
}

// quoWide implements Quo for divisors wider than 64 bits.
func quoWide(x, y uint192, scale int, negative bool) (Decimal, bool) {
	// Multiply x by 10^shift, which is large enough to make the quotient wider than 96 bits, so
	// that the function fit has an extra digit to round. 30103/100000 approximates log10(2), and
	// converts bits to digits.
	shift := max(0, y.bitLen()-x.bitLen()+bitsMax+2)*30103/100000 + 1
	n := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(shift)), nil)
	rem := new(big.Int)
	n.QuoRem(n.Mul(n, x.big()), y.big(), rem)
	return fit(uint192FromBig(n), scale+shift, negative, rem.Sign() != 0)
}

// Rem returns the remainder of the truncated division d / e; e must not be 0. The result has the
// sign of d.
func (d Decimal) Rem(e Decimal) Decimal {
	x, y, scale := alignScales(d, e)
	rem := new(big.Int).Rem(x.big(), y.big())
	// This cannot fail: the remainder is no larger than either operand and has the scale of one of
	// them.
	r, _ := fit(uint192FromBig(rem), scale, d.negative, false)
	return r
}

// Float64 returns the float64 nearest to d.
func (d Decimal) Float64() float64 {
	var buf [32]byte
	f, _ := strconv.ParseFloat(string(d.Append(buf[:0])), 64)
	return f
}
