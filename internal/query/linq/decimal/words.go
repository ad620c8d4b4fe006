package decimal

import (
	"math/big"
	"math/bits"
)

// uint192 is an unsigned 192-bit integer, wide enough for the product of two coefficients, or for
// one coefficient converted to the scale of another. It is a struct rather than an array so that
// the compiler keeps it in registers.
type words struct{ low, mid, high uint64 }

// chunkDigits is the number of digits that are added or removed in one step. 10^chunkDigits is the
// largest power of ten that fits in 64 bits.
const chunk = 19

var powers = func() (p [chunk + 1]uint64) {
	p[0] = 1
	for i := 1; i < len(p); i++ {
		p[i] = 10 * p[i-1]
	}
	return p
}()

func (w words) bits() int {
	switch {
	case w.high != 0:
		return 128 + bits.Len64(w.high)
	case w.mid != 0:
		return 64 + bits.Len64(w.mid)
	}
	return bits.Len64(w.low)
}

func (w words) compare(v words) int {
	switch {
	case w == v:
		return 0
	case w.high < v.high, w.high == v.high && (w.mid < v.mid || w.mid == v.mid && w.low < v.low):
		return -1
	}
	return 1
}

func (w words) plus(v words) words {
	low, carry := bits.Add64(w.low, v.low, 0)
	mid, carry := bits.Add64(w.mid, v.mid, carry)
	return words{low, mid, w.high + v.high + carry}
}

// sub returns w - v. v must not exceed w.
func (w words) minus(v words) words {
	low, borrow := bits.Sub64(w.low, v.low, 0)
	mid, borrow := bits.Sub64(w.mid, v.mid, borrow)
	return words{low, mid, w.high - v.high - borrow}
}

// mul returns w * factor. The product must fit in 192 bits.
func (w words) times(by uint64) words {
	over1, low := bits.Mul64(w.low, by)
	over2, mid := bits.Mul64(w.mid, by)
	mid, carry := bits.Add64(mid, over1, 0)
	return words{low, mid, w.high*by + over2 + carry}
}

// mulPow10 returns w * 10^digits.
func (w words) shifted(digits int) words {
	for digits > chunk {
		w, digits = w.times(powers[chunk]), digits-chunk
	}
	if digits > 0 {
		w = w.times(powers[digits])
	}
	return w
}

// quo returns the quotient and the remainder of w / v.
func (w words) quo(v uint64) (q words, rest uint64) {
	if w.high != 0 {
		q.high, rest = w.high/v, w.high%v
	}
	if w.mid != 0 || rest != 0 {
		q.mid, rest = bits.Div64(rest, w.mid, v)
	}
	q.low, rest = bits.Div64(rest, w.low, v)
	return q, rest
}

func (w words) big() *big.Int {
	n := new(big.Int).SetUint64(w.high)
	n.Or(n.Lsh(n, 64), new(big.Int).SetUint64(w.mid))
	return n.Or(n.Lsh(n, 64), new(big.Int).SetUint64(w.low))
}

// uint192FromBig converts n, which must be non-negative and fit in 192 bits.
func wordsOf(n *big.Int) words {
	word := func(at uint) uint64 {
		part := new(big.Int).Rsh(n, at)
		return part.And(part, new(big.Int).SetUint64(1<<64-1)).Uint64()
	}
	return words{word(0), word(64), word(128)}
}
