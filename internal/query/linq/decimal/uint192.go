package decimal

import (
	"math/big"
	"math/bits"
)

// uint192 is an unsigned 192-bit integer, wide enough for the product of two coefficients, or for
// one coefficient converted to the scale of another. It is a struct rather than an array so that
// the compiler keeps it in registers.
type uint192 struct{ low, mid, high uint64 }

// chunkDigits is the number of digits that are added or removed in one step. 10^chunkDigits is the
// largest power of ten that fits in 64 bits.
const chunkDigits = 19

var powersOfTen = func() (p [chunkDigits + 1]uint64) {
	p[0] = 1
	for i := 1; i < len(p); i++ {
		p[i] = 10 * p[i-1]
	}
	return p
}()

func (w uint192) bitLen() int {
	switch {
	case w.high != 0:
		return 128 + bits.Len64(w.high)
	case w.mid != 0:
		return 64 + bits.Len64(w.mid)
	}
	return bits.Len64(w.low)
}

func (w uint192) compare(v uint192) int {
	switch {
	case w == v:
		return 0
	case w.high < v.high, w.high == v.high && (w.mid < v.mid || w.mid == v.mid && w.low < v.low):
		return -1
	}
	return 1
}

func (w uint192) add(v uint192) uint192 {
	low, carry := bits.Add64(w.low, v.low, 0)
	mid, carry := bits.Add64(w.mid, v.mid, carry)
	return uint192{low, mid, w.high + v.high + carry}
}

// sub returns w - v. v must not exceed w.
func (w uint192) sub(v uint192) uint192 {
	low, borrow := bits.Sub64(w.low, v.low, 0)
	mid, borrow := bits.Sub64(w.mid, v.mid, borrow)
	return uint192{low, mid, w.high - v.high - borrow}
}

// mul returns w * factor. The product must fit in 192 bits.
func (w uint192) mul(factor uint64) uint192 {
	carryLow, low := bits.Mul64(w.low, factor)
	carryMid, mid := bits.Mul64(w.mid, factor)
	mid, carry := bits.Add64(mid, carryLow, 0)
	return uint192{low, mid, w.high*factor + carryMid + carry}
}

// mulPow10 returns w * 10^digits.
func (w uint192) mulPow10(digits int) uint192 {
	for digits > chunkDigits {
		w, digits = w.mul(powersOfTen[chunkDigits]), digits-chunkDigits
	}
	if digits > 0 {
		w = w.mul(powersOfTen[digits])
	}
	return w
}

// quo returns the quotient and the remainder of w / v.
func (w uint192) quo(v uint64) (q uint192, rem uint64) {
	if w.high != 0 {
		q.high, rem = w.high/v, w.high%v
	}
	if w.mid != 0 || rem != 0 {
		q.mid, rem = bits.Div64(rem, w.mid, v)
	}
	q.low, rem = bits.Div64(rem, w.low, v)
	return q, rem
}

func (w uint192) big() *big.Int {
	n := new(big.Int).SetUint64(w.high)
	n.Or(n.Lsh(n, 64), new(big.Int).SetUint64(w.mid))
	return n.Or(n.Lsh(n, 64), new(big.Int).SetUint64(w.low))
}

// uint192FromBig converts n, which must be non-negative and fit in 192 bits.
func uint192FromBig(n *big.Int) uint192 {
	word := func(at uint) uint64 {
		part := new(big.Int).Rsh(n, at)
		return part.And(part, new(big.Int).SetUint64(1<<64-1)).Uint64()
	}
	return uint192{word(0), word(64), word(128)}
}
