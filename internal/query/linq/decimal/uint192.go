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

func (u uint192) bitLen() int {
	switch {
	case u.high != 0:
		return 128 + bits.Len64(u.high)
	case u.mid != 0:
		return 64 + bits.Len64(u.mid)
	}
	return bits.Len64(u.low)
}

func (u uint192) compare(v uint192) int {
	switch {
	case u == v:
		return 0
	case u.high < v.high, u.high == v.high && (u.mid < v.mid || u.mid == v.mid && u.low < v.low):
		return -1
	}
	return 1
}

func (u uint192) add(v uint192) uint192 {
	low, carry := bits.Add64(u.low, v.low, 0)
	mid, carry := bits.Add64(u.mid, v.mid, carry)
	return uint192{low, mid, u.high + v.high + carry}
}

// sub returns u - v. v must not exceed u.
func (u uint192) sub(v uint192) uint192 {
	low, borrow := bits.Sub64(u.low, v.low, 0)
	mid, borrow := bits.Sub64(u.mid, v.mid, borrow)
	return uint192{low, mid, u.high - v.high - borrow}
}

// mul returns u * factor. The product must fit in 192 bits.
func (u uint192) mul(factor uint64) uint192 {
	carryLow, low := bits.Mul64(u.low, factor)
	carryMid, mid := bits.Mul64(u.mid, factor)
	mid, carry := bits.Add64(mid, carryLow, 0)
	return uint192{low, mid, u.high*factor + carryMid + carry}
}

// mulPow10 returns u * 10^digits.
func (u uint192) mulPow10(digits int) uint192 {
	for digits > chunkDigits {
		u, digits = u.mul(powersOfTen[chunkDigits]), digits-chunkDigits
	}
	if digits > 0 {
		u = u.mul(powersOfTen[digits])
	}
	return u
}

// quo returns the quotient and the remainder of u / v.
func (u uint192) quo(v uint64) (q uint192, rem uint64) {
	if u.high != 0 {
		q.high, rem = u.high/v, u.high%v
	}
	if u.mid != 0 || rem != 0 {
		q.mid, rem = bits.Div64(rem, u.mid, v)
	}
	q.low, rem = bits.Div64(rem, u.low, v)
	return q, rem
}

func (u uint192) big() *big.Int {
	n := new(big.Int).SetUint64(u.high)
	n.Or(n.Lsh(n, 64), new(big.Int).SetUint64(u.mid))
	return n.Or(n.Lsh(n, 64), new(big.Int).SetUint64(u.low))
}

// uint192FromBig converts n, which must be non-negative and fit in 192 bits.
func uint192FromBig(n *big.Int) uint192 {
	word := func(shift uint) uint64 {
		part := new(big.Int).Rsh(n, shift)
		return part.And(part, new(big.Int).SetUint64(1<<64-1)).Uint64()
	}
	return uint192{word(0), word(64), word(128)}
}
