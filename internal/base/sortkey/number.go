package sortkey

import (
	"encoding/binary"
	"math"
)

// signBit is the highest bit of a uint64. Flipping it makes negative numbers sort first when they
// are compared as unsigned.
const signBit = 1 << 63

// AppendFloat64 appends x in eight bytes. The order is total: -Inf, negative numbers, -0, +0,
// positive numbers, +Inf, and NaN last. All NaNs have the same encoding.
func AppendFloat64(dst []byte, x float64) []byte {
	if math.IsNaN(x) {
		x = math.NaN() // this NaN has its sign bit clear, so it sorts after +Inf
	}
	u := math.Float64bits(x)
	if u&signBit != 0 {
		u = ^u // for negative numbers, a greater magnitude sorts first
	} else {
		u |= signBit
	}
	return binary.BigEndian.AppendUint64(dst, u)
}

// DecodeFloat64 decodes the output of AppendFloat64 at the start of src. Any error is a
// *CorruptError.
func DecodeFloat64(src []byte) (x float64, rest []byte, err error) {
	u, rest, err := decode64("float64", src)
	if err != nil {
		return 0, src, err
	}
	if u&signBit != 0 {
		u &^= signBit
	} else {
		u = ^u
	}
	x = math.Float64frombits(u)
	if math.IsNaN(x) && u != math.Float64bits(math.NaN()) {
		return 0, src, &CorruptError{What: "float64", Msg: "non-canonical NaN"}
	}
	return x, rest, nil
}

func decode64(what string, src []byte) (uint64, []byte, error) {
	if len(src) < 8 {
		return 0, src, truncatedError(what)
	}
	return binary.BigEndian.Uint64(src), src[8:], nil
}
