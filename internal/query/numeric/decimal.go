package numeric

import (
	"math"
	"math/big"
	"math/bits"
	"strconv"
	"strings"
)

// Decimal is an exact decimal number, digits × 10^exponent. Exact arithmetic means that a sum does
// not depend on the order of its terms, that a term can be subtracted again without error, and that
// 0.1 + 0.2 is 0.3. The zero value is 0. One number may have several representations.
type Decimal struct {
	digits   int64
	exponent int32
	wide     *big.Int // replaces digits if they overflow an int64; immutable
}

const (
	// digitsMax is the maximum number of digits that are represented exactly. A longer number is
	// rounded to the nearest float64.
	digitsMax = 40
	// TextBytes is a buffer size that fits the text of most decimals.
	TextBytes = 48
)

// powersOfTen holds the powers of ten that fit in an int64.
var powersOfTen = [...]int64{
	1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18,
}

// Parse parses a JSON number. Numbers of up to 18 digits, which always fit in an int64, take
// the fast path.
func Parse(text []byte) Decimal {
	var d Decimal
	i, digitCount, afterPoint := 0, 0, 0
	if len(text) > 0 && text[0] == '-' {
		i++
	}
	for ; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '.':
			afterPoint = 1
		case c >= '0' && c <= '9':
			if digitCount++; digitCount > 18 {
				return parseWide(text)
			}
			d.digits = 10*d.digits + int64(c-'0')
			d.exponent -= int32(afterPoint)
		default:
			// c is the e of an exponent. jsondoc accepts an exponent beyond ±400 only if the number
			// is zero or tiny. Such an exponent could overflow d.exponent, so the number is left to
			// parseWide, which rounds it.
			e, err := strconv.Atoi(string(text[i+1:]))
			if d.digits == 0 || err != nil || e < -400 || e > 400 {
				return parseWide(text)
			}
			d.exponent += int32(e)
			i = len(text)
		}
	}
	if text[0] == '-' {
		d.digits = -d.digits
	}
	return d
}

// parseWide is the slow path of Parse, for numbers with many digits or an extreme exponent.
// A number with more than digitsMax digits, or with a magnitude below 1e-300, is rounded to the
// nearest float64.
func parseWide(text []byte) Decimal {
	f, _ := strconv.ParseFloat(string(text), 64) // a number that is out of range gives 0 or infinity
	if f == 0 {
		return Decimal{}
	}
	digits := make([]byte, 0, digitsMax+1)
	exponent, afterPoint, i := 0, 0, 0
	for ; i < len(text) && text[i]|0x20 != 'e' && len(digits) <= digitsMax; i++ {
		if text[i] == '.' {
			afterPoint = 1
			continue
		}
		exponent -= afterPoint
		digits = append(digits, text[i])
	}
	if len(digits) > digitsMax || math.Abs(f) < 1e-300 {
		return Parse(strconv.AppendFloat(nil, f, 'e', -1, 64))
	}
	if i < len(text) {
		e, _ := strconv.Atoi(string(text[i+1:]))
		exponent += e
	}
	wide, _ := new(big.Int).SetString(string(digits), 10)
	return fromBig(wide, int32(exponent))
}

// fromBig returns digits × 10^exponent, using the int64 form if possible.
func fromBig(digits *big.Int, exponent int32) Decimal {
	ten, remainder := big.NewInt(10), new(big.Int)
	for !digits.IsInt64() {
		// The loop shortens digits by moving its trailing decimal zeros into the exponent. Each
		// such zero is a factor of 10 = 2 × 5, so digits has at most as many of them as it has
		// trailing zero bits, and removing one saves less than 4 bits. If digits would exceed 64
		// bits even then, skip the divisions.
		if digits.BitLen()-4*int(digits.TrailingZeroBits()) > 64 {
			return Decimal{exponent: exponent, wide: digits}
		}
		shorter, _ := new(big.Int).QuoRem(digits, ten, remainder)
		if remainder.Sign() != 0 {
			return Decimal{exponent: exponent, wide: digits}
		}
		digits, exponent = shorter, exponent+1
	}
	if digits.Sign() == 0 {
		exponent = 0
	}
	return Decimal{digits: digits.Int64(), exponent: exponent}
}

// Neg returns -d.
func (d Decimal) Neg() Decimal {
	if d.wide != nil {
		return Decimal{exponent: d.exponent, wide: new(big.Int).Neg(d.wide)}
	}
	if d.digits == math.MinInt64 {
		return fromBig(new(big.Int).Neg(big.NewInt(d.digits)), d.exponent)
	}
	d.digits = -d.digits
	return d
}

// Add returns d + other. It scales the operand with the larger exponent to the smaller exponent,
// and falls back to addWide if that scaling or the sum overflows an int64.
func (d Decimal) Add(other Decimal) Decimal {
	switch {
	case d.wide != nil || other.wide != nil:
		return d.addWide(other)
	case other.digits == 0:
		return d
	case d.digits == 0:
		return other
	case d.exponent < other.exponent:
		d, other = other, d
	}
	shift := int(d.exponent - other.exponent)
	if shift >= len(powersOfTen) {
		return d.addWide(other)
	}
	high, low := bits.Mul64(magnitude(d.digits), uint64(powersOfTen[shift]))
	scaled := d.digits * powersOfTen[shift]
	sum := scaled + other.digits
	if high != 0 || low > math.MaxInt64 || (scaled^sum)&(other.digits^sum) < 0 {
		return d.addWide(other)
	}
	return Decimal{digits: sum, exponent: other.exponent}
}

func magnitude(x int64) uint64 {
	if x < 0 {
		return -uint64(x)
	}
	return uint64(x)
}

func (d Decimal) addWide(other Decimal) Decimal {
	if d.exponent < other.exponent {
		d, other = other, d
	}
	sum := d.scaledTo(other.exponent)
	return fromBig(sum.Add(sum, other.bigDigits()), other.exponent)
}

func (d Decimal) bigDigits() *big.Int {
	if d.wide != nil {
		return d.wide
	}
	return big.NewInt(d.digits)
}

// Append appends d as a JSON number. The text is the same for all representations of d. A sum
// outside the range of float64 is clamped to that range, because JSON parsers accept no more, and a
// number with more than digitsMax digits is rounded to the nearest float64.
func (d Decimal) Append(dst []byte) []byte {
	var buf [TextBytes]byte
	var digits []byte
	if d.wide != nil {
		digits = d.wide.Append(buf[:0], 10)
	} else {
		digits = strconv.AppendInt(buf[:0], d.digits, 10)
	}
	if digits[0] == '-' {
		dst, digits = append(dst, '-'), digits[1:]
	}
	exponent := int(d.exponent)
	for len(digits) > 1 && digits[len(digits)-1] == '0' {
		digits, exponent = digits[:len(digits)-1], exponent+1
	}
	if len(digits) > digitsMax || len(digits)+exponent > 308 {
		return appendRounded(dst, digits, exponent)
	}
	return appendDigits(dst, digits, exponent)
}

// appendRounded appends the float64 nearest to digits × 10^exponent, in the format of appendDigits.
func appendRounded(dst, digits []byte, exponent int) []byte {
	f, _ := strconv.ParseFloat(string(digits)+"e"+strconv.Itoa(exponent), 64)
	text := strconv.AppendFloat(nil, min(f, math.MaxFloat64), 'e', -1, 64)
	rounded := Parse(text)
	return appendDigits(dst, strconv.AppendInt(nil, rounded.digits, 10), int(rounded.exponent))
}

// appendDigits appends digits × 10^exponent in the style of JavaScript: in plain notation if that
// is short enough, and otherwise with an exponent.
func appendDigits(dst, digits []byte, exponent int) []byte {
	point := len(digits) + exponent // position of the Decimal point, relative to the first digit
	switch {
	case digits[0] == '0':
		return append(dst, '0')
	case exponent >= 0 && point <= digitsMax:
		dst = append(dst, digits...)
		for range exponent {
			dst = append(dst, '0')
		}
		return dst
	case exponent < 0 && point > 0:
		dst = append(dst, digits[:point]...)
		return append(append(dst, '.'), digits[point:]...)
	case exponent < 0 && point > -6:
		dst = append(dst, "0."...)
		for range -point {
			dst = append(dst, '0')
		}
		return append(dst, digits...)
	}
	dst = append(dst, digits[0])
	if len(digits) > 1 {
		dst = append(append(dst, '.'), digits[1:]...)
	}
	return strconv.AppendInt(append(dst, 'e'), int64(point-1), 10)
}

// IsRoundedInText reports whether Parse returns another number than d for the output of Append.
func (d Decimal) IsRoundedInText() bool {
	if d.wide == nil && max(d.exponent, -d.exponent) <= safeExponent {
		return false
	}
	var buf [TextBytes]byte
	return Parse(d.Append(buf[:0])).Compare(d) != 0
}

// AppendExact appends all digits of d, the letter e and the exponent. Unlike Append, it never rounds.
func (d Decimal) AppendExact(dst []byte) []byte {
	text := d.bigDigits().Append(dst, 10)
	exponent := int64(d.exponent)
	for len(text) > len(dst)+1 && text[len(text)-1] == '0' {
		text, exponent = text[:len(text)-1], exponent+1
	}
	return strconv.AppendInt(append(text, 'e'), exponent, 10)
}

// ParseExact parses the output of AppendExact.
func ParseExact(text string) (_ Decimal, ok bool) {
	digitsText, exponentText, _ := strings.Cut(text, "e")
	digits, ok := new(big.Int).SetString(digitsText, 10)
	exponent, err := strconv.ParseInt(exponentText, 10, 16)
	if !ok || err != nil {
		return Decimal{}, false
	}
	return fromBig(digits, int32(exponent)), true
}
