package reduce

import (
	"encoding/binary"
	"math/big"

	"github.com/rookerydb/rookery/internal/query/numeric"
)

// exponentMax is a sanity limit for decoding. It exceeds both the exponent of any valid decimal
// and the byte length of its wide digits, because numbers outside the range of float64 are
// rejected.
const exponentMax = 1000

// appendEncodedDecimal appends the stored form of d, which decoder.decimal reads. It starts with a
// varint of twice the exponent, plus one if the digits are wide. Otherwise the digits follow as a
// varint. For wide digits, a uvarint of twice their byte length follows, plus one if they are negative,
// and then their big-endian magnitude.
func appendEncodedDecimal(dst []byte, d numeric.Decimal) []byte {
	digits, wide, exponent := d.Parts()
	if wide == nil {
		return binary.AppendVarint(binary.AppendVarint(dst, 2*int64(exponent)), digits)
	}
	dst = binary.AppendVarint(dst, 2*int64(exponent)+1)
	magnitude := wide.Bytes()
	head := 2 * uint64(len(magnitude))
	if wide.Sign() < 0 {
		head++
	}
	return append(binary.AppendUvarint(dst, head), magnitude...)
}

func (d *decoder) decimal() numeric.Decimal {
	head := d.int()
	if head>>1 < -exponentMax || head>>1 > exponentMax {
		d.fail() // arithmetic on such a number could take forever
		return numeric.Decimal{}
	}
	exponent := int32(head >> 1)
	if head&1 == 0 {
		return numeric.New(d.int(), exponent)
	}
	n := d.uint()
	if n/2 > min(uint64(len(d.src)), exponentMax) {
		d.fail()
		return numeric.Decimal{}
	}
	wide := new(big.Int).SetBytes(d.src[:n/2])
	d.src = d.src[n/2:]
	if n&1 == 1 {
		wide.Neg(wide)
	}
	return numeric.NewWide(wide, exponent)
}
