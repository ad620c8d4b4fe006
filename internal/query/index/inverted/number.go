package inverted

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/sortkey"
)

// exactIntegerLimit is the magnitude from which a float64 cannot represent every integer.
const exactIntegerLimit = 1 << 53

// Numbers outside these magnitudes are written with an exponent, as in JavaScript.
const (
	plainNotationMin   = 1e-6
	plainNotationLimit = 1e21
)

// number represents any int64 or float64 exactly, as the nearest float64 plus an integer residual.
// The residual is between -512 and 512, and is 0 below exactIntegerLimit.
type number struct {
	approx   float64
	residual int16
}

func intNumber(i int64) number {
	approx := float64(i)
	if -exactIntegerLimit <= i && i <= exactIntegerLimit {
		return number{approx: approx}
	}
	if approx == math.MaxInt64+1 { // rounded up beyond the range of int64
		return number{approx, int16(i - math.MaxInt64 - 1)}
	}
	return number{approx, int16(i - int64(approx))}
}

func floatNumber(f float64) number {
	if f == 0 {
		f = 0 // normalize -0
	}
	return number{approx: f}
}

// numberFromJSON returns the value of a JSON number.
func numberFromJSON(v jsondoc.Value) number {
	if bytes.IndexByte(v.Raw(), '.') < 0 { // avoids the allocation of a failed integer parse
		if i, ok := v.Int64(); ok {
			return intNumber(i)
		}
	}
	f, _ := v.Float64()
	return floatNumber(f)
}

func (n number) compare(m number) int {
	switch {
	case n.approx < m.approx:
		return -1
	case n.approx > m.approx:
		return 1
	}
	return int(n.residual) - int(m.residual)
}

func (n number) negated() number { return number{floatNumber(-n.approx).approx, -n.residual} }

// truncated returns n without its fraction.
func (n number) truncated() number {
	if math.Abs(n.approx) < exactIntegerLimit {
		return floatNumber(math.Trunc(n.approx))
	}
	return n
}

// int64 returns n if it is an integer that fits in an int64.
func (n number) int64() (int64, bool) {
	switch {
	case n.approx == math.MaxInt64+1 && n.residual < 0:
		return math.MaxInt64 + int64(n.residual) + 1, true
	case n.approx < math.MinInt64 || n.approx >= math.MaxInt64+1 || n.approx != math.Trunc(n.approx):
		return 0, false
	}
	return int64(n.approx) + int64(n.residual), true
}

// appendText appends the shortest representation of n.
func (n number) appendText(dst []byte) []byte {
	if i, ok := n.int64(); ok {
		return strconv.AppendInt(dst, i, 10)
	}
	if magnitude := math.Abs(n.approx); magnitude >= plainNotationMin && magnitude < plainNotationLimit {
		return strconv.AppendFloat(dst, n.approx, 'f', -1, 64)
	}
	dst = strconv.AppendFloat(dst, n.approx, 'e', -1, 64)
	if end := len(dst) - 2; dst[end-1] == '-' && dst[end] == '0' {
		dst = append(dst[:end], dst[end+1]) // e-7, not e-07
	}
	return dst
}

// appendNumber appends an order-preserving encoding of n: eight bytes, plus two for the residual if
// the magnitude is at least exactIntegerLimit.
func appendNumber(dst []byte, n number) []byte {
	dst = sortkey.AppendFloat64(dst, n.approx)
	if math.Abs(n.approx) < exactIntegerLimit {
		return dst
	}
	return binary.BigEndian.AppendUint16(dst, uint16(int(n.residual)+residualBias))
}

// residualBias is the encoded value of a zero residual.
const residualBias = 1 << 15

// decodeNumber decodes the output of appendNumber at the start of src.
func decodeNumber(src []byte) (n number, rest []byte, err error) {
	approx, rest, err := sortkey.DecodeFloat64(src)
	if err != nil || math.Abs(approx) < exactIntegerLimit {
		return number{approx: approx}, rest, err
	}
	if len(rest) < 2 {
		return number{}, src, &FormatError{What: "number", Reason: "it is truncated"}
	}
	return number{approx, int16(int(binary.BigEndian.Uint16(rest)) - residualBias)}, rest[2:], nil
}

// parseNumber parses text as a number.
func parseNumber(text []byte) (n number, ok bool) {
	if i, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		return intNumber(i), true
	}
	f, err := strconv.ParseFloat(string(text), 64)
	return floatNumber(f), err == nil
}
