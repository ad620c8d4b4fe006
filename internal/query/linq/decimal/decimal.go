package decimal

import (
	"math/big"
	"math/bits"
	"strconv"
)

const (
	// ScaleMax is how many digits there can be behind the point.
	ScaleMax = 28
	// digitsOfFloat is how many digits tell a float64 exactly. A rounded result with fewer is refused.
	digitsOfFloat = 17
)

// Decimal is a number: high and low are its digits as an integer of 96 bits, of which scale stand behind the point. It never has zeros at the end behind the point, so that equal numbers
// are equal values. The zero value is 0.
type Decimal struct {
	low      uint64
	high     uint32
	scale    uint8
	negative bool
}

// Int64 returns d as n / 10^scale, if n is so small.
func (d Decimal) Int64() (n int64, scale int, ok bool) {
	if d.high != 0 || d.low > 1<<63-1 {
		return 0, 0, false
	}
	if n = int64(d.low); d.negative {
		n = -n
	}
	return n, int(d.scale), true
}

// Parts returns what d is made of, for FromParts.
func (d Decimal) Parts() (low uint64, high uint32, scale uint8, negative bool) {
	return d.low, d.high, d.scale, d.negative
}

// FromParts returns the number that Parts told.
func FromParts(low uint64, high uint32, scale uint8, negative bool) Decimal {
	return Decimal{low, high, scale, negative}
}

func (d Decimal) words() words { return words{low: d.low, mid: uint64(d.high)} }

// aligned returns the digits of d and e at the same scale.
func aligned(d, e Decimal) (x, y words, scale int) {
	x, y, scale = d.words(), e.words(), int(max(d.scale, e.scale))
	return x.shifted(scale - int(d.scale)), y.shifted(scale - int(e.scale)), scale
}

// Neg returns -d.
func (d Decimal) Neg() Decimal {
	d.negative = !d.negative && (d.low != 0 || d.high != 0)
	return d
}

// Cmp returns -1, 0 or 1: whether d is less than e, equal, or greater.
func (d Decimal) Cmp(e Decimal) int {
	if d.negative != e.negative {
		if d.negative {
			return -1
		}
		return 1
	}
	x, y, _ := aligned(d, e)
	if d.negative {
		return y.compare(x)
	}
	return x.compare(y)
}

// Add returns d + e. ok is false if that is too large.
func (d Decimal) Add(e Decimal) (sum Decimal, ok bool) {
	x, y, scale := aligned(d, e)
	switch {
	case d.negative == e.negative:
		return fit(x.plus(y), scale, d.negative, false)
	case x.compare(y) < 0:
		return fit(y.minus(x), scale, e.negative, false)
	}
	return fit(x.minus(y), scale, d.negative, false)
}

// Mul returns d * e. ok is false if that is too large, or so small that a float64 tells more of it.
func (d Decimal) Mul(e Decimal) (product Decimal, ok bool) {
	x := d.words()
	p := x.times(e.low)
	if e.high != 0 {
		q := x.times(uint64(e.high))
		p = p.plus(words{mid: q.low, high: q.mid})
	}
	return fit(p, int(d.scale)+int(e.scale), d.negative != e.negative, false)
}

// Quo returns d / e, which is not 0. ok is false if that is too large, or so small that a float64 tells more of it.
func (d Decimal) Quo(e Decimal) (quotient Decimal, ok bool) {
	x, y := d.words(), e.words()
	scale, negative := int(d.scale)-int(e.scale), d.negative != e.negative
	if y.mid != 0 {
		return quoWide(x, y, scale, negative)
	}
	q, rest := x.quo(y.low)
	for rest != 0 && q.bits() <= bitsMax { // 19 more digits, until there is one to round by
		high, low := bits.Mul64(rest, powers[chunk])
		var more uint64
		more, rest = bits.Div64(high, low, y.low)
		q, scale = q.shifted(chunk).plus(words{low: more}), scale+chunk
	}
	return fit(q, scale, negative, rest != 0)
}

// quoWide is Quo for divisors of more than 64 bits.
func quoWide(x, y words, scale int, negative bool) (Decimal, bool) {
	shift := max(0, y.bits()-x.bits()+bitsMax+2)*30103/100000 + 1 // digits that make the quotient longer than 96 bits
	n := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(shift)), nil)
	rest := new(big.Int)
	n.QuoRem(n.Mul(n, x.big()), y.big(), rest)
	return fit(wordsOf(n), scale+shift, negative, rest.Sign() != 0)
}

// Rem returns what is left of d when e, which is not 0, is taken away as often as it fits. It has the sign of d.
func (d Decimal) Rem(e Decimal) Decimal {
	x, y, scale := aligned(d, e)
	rest := new(big.Int).Rem(x.big(), y.big())
	r, _ := fit(wordsOf(rest), scale, d.negative, false) // less than both, with the digits of one
	return r
}

// Float64 returns the float64 nearest to d.
func (d Decimal) Float64() float64 {
	var buf [32]byte
	f, _ := strconv.ParseFloat(string(d.Append(buf[:0])), 64)
	return f
}
