package dotnet

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Number is a number that Culture.FormatNumber can format.
type Number struct {
	Text     string // as in JSON
	IsDouble bool   // the number is the float64 that is nearest to Text
}

// digits is the number 0.d₁d₂… × 10^point. Its text has no zero at either end, and is empty for zero.
type digits struct {
	text     string
	point    int
	negative bool
}

func parseDigits(s string) digits {
	s, negative := strings.CutPrefix(s, "-")
	mantissa, exponentText, _ := strings.Cut(s, "e")
	power, _ := strconv.Atoi(exponentText) // It is 0 if there is none.
	integer, fraction, _ := strings.Cut(mantissa, ".")
	text := strings.TrimLeft(integer+fraction, "0")
	if text == "" {
		return digits{negative: negative}
	}
	return digits{strings.TrimRight(text, "0"), len(text) - len(fraction) + power, negative}
}

// round keeps count digits, and rounds halves away from zero. A result of zero has no sign.
func (d digits) round(count int) digits {
	switch {
	case count >= len(d.text):
	case count < 0 || d.text[count] < '5':
		d.text = strings.TrimRight(d.text[:max(0, count)], "0")
	default:
		kept := []byte(strings.TrimRight(d.text[:count], "9"))
		if len(kept) == 0 {
			return digits{"1", d.point + 1, d.negative}
		}
		kept[len(kept)-1]++
		d.text = string(kept)
	}
	if d.text == "" {
		return digits{}
	}
	return d
}

// shift multiplies d by 10^n.
func (d digits) shift(n int) digits {
	if d.text != "" {
		d.point += n
	}
	return d
}

// slice returns the digits from position start up to end, with zeros outside d.text.
func (d digits) slice(start, end int) string {
	var b []byte
	for i := start; i < end; i++ {
		if i >= 0 && i < len(d.text) {
			b = append(b, d.text[i])
		} else {
			b = append(b, '0')
		}
	}
	return string(b)
}

// round rounds n as strconv.FormatFloat does for the format 'f' or 'e'.
func (n Number) round(format byte, precision int) digits {
	if n.IsDouble {
		f, _ := strconv.ParseFloat(n.Text, 64)
		return parseDigits(strconv.FormatFloat(f, format, precision, 64))
	}
	d := parseDigits(n.Text)
	switch {
	case precision < 0:
		return d
	case format == 'f':
		return d.round(d.point + precision)
	}
	return d.round(precision + 1)
}

// precisionMax limits the precision of a standard format.
const precisionMax = 999

// FormatNumber formats a number with one of .NET's standard formats, or with a pattern such as
// #,##0.00. A standard format is a letter in either case, with an optional precision:
//   - D5 is an integer with at least 5 digits.
//   - F2 has 2 fractional digits. N2 also has group separators, and C2 and P2 are an amount of money and
//     a percentage.
//   - G and R are the default format, and G3 has 3 significant digits.
//   - E2 has an exponent and 2 fractional digits.
//   - X4 and B4 are hexadecimal and binary integers with at least 4 digits.
func (c *Culture) FormatNumber(n Number, layout string) (string, bool) {
	c, layout = c.orInvariant(), cmp.Or(layout, "G")
	letter := layout[0] | 0x20
	if letter < 'a' || letter > 'z' || strings.Trim(layout[1:], "0123456789") != "" {
		return c.formatPattern(n, layout), true
	}
	precision, _ := strconv.Atoi(cmp.Or(layout[1:], "-1")) // A number that is too large saturates.
	if precision > precisionMax {
		return "", false
	}
	plain := NumberConventions{Point: c.Number.Point, Digits: c.Number.Digits, Positive: "#", Negative: c.Minus + "#"}
	switch letter {
	case 'd':
		d := parseDigits(n.Text)
		return plain.surround(d, d.slice(d.point-max(1, d.point, precision), d.point)), true
	case 'f':
		return plain.format(n, 0, precision), true
	case 'n':
		return c.Number.format(n, 0, precision), true
	case 'c':
		return c.Currency.format(n, 0, precision), true
	case 'p':
		return c.Percent.format(n, 2, precision), true
	case 'x', 'b':
		return formatBits(n, layout[0], precision)
	case 'e':
		if precision < 0 {
			precision = 6
		}
		return c.formatScientific(&plain, n.round('e', precision), precision, layout[:1]+"+000"), true
	case 'g', 'r':
		return c.formatGeneral(&plain, n, layout[0], precision), true
	}
	return "", false
}

// formatGeneral implements the formats G and R, which use an exponent for large and small numbers.
func (c *Culture) formatGeneral(plain *NumberConventions, n Number, letter byte, precision int) string {
	if letter|0x20 == 'r' || precision < 0 {
		precision = 0
	}
	d := n.round('e', precision-1)
	if precision == 0 && n.IsDouble {
		precision = max(15, len(d.text))
	}
	if precision > 0 && (d.point > precision || d.point < -3) {
		return c.formatScientific(plain, d, len(d.text)-1, string('E'|letter&0x20)+"+00")
	}
	return plain.formatDigits(d, len(d.text)-d.point)
}

func (c *Culture) formatScientific(plain *NumberConventions, d digits, places int, exponentPattern string) string {
	mantissa := d.shift(1 - d.point)
	return plain.formatDigits(mantissa, places) + c.formatExponent(d.point-mantissa.point, exponentPattern)
}

// formatExponent formats a power of ten with a pattern such as E+00 or e0.
func (c *Culture) formatExponent(power int, pattern string) string {
	sign := ""
	if power < 0 {
		sign = c.Minus
	} else if pattern[1] == '+' {
		sign = c.Plus
	}
	return pattern[:1] + sign + zeroPad(max(power, -power), strings.Count(pattern, "0"))
}

// format formats n × 10^shift. A negative number of places selects the default.
func (nc *NumberConventions) format(n Number, shift, places int) string {
	if places < 0 {
		places = nc.Digits
	}
	return nc.formatDigits(n.round('f', places+shift).shift(shift), places)
}

func (nc *NumberConventions) formatDigits(d digits, places int) string {
	s := nc.integerDigits(d, max(1, d.point), 0)
	if places > 0 {
		s += nc.Point + d.slice(d.point, d.point+places)
	}
	return nc.surround(d, s)
}

// integerDigits returns the digits of d for the powers of ten below high, down to low. Each is followed
// by a group separator if one is due.
func (nc *NumberConventions) integerDigits(d digits, high, low int) string {
	var b strings.Builder
	for power := high - 1; power >= low; power-- {
		b.WriteString(d.slice(d.point-power-1, d.point-power))
		if sizes := nc.GroupSizes; len(sizes) > 0 && power >= sizes[0] && (power-sizes[0])%sizes[len(sizes)-1] == 0 {
			b.WriteString(nc.Group)
		}
	}
	return b.String()
}

func (nc *NumberConventions) surround(d digits, s string) string {
	if d.negative {
		return strings.Replace(nc.Negative, "#", s, 1)
	}
	return strings.Replace(nc.Positive, "#", s, 1)
}

// FormatInteger formats n in base 2, 8, 10 or 16. Except in base 10, a negative number is written
// in two's complement, with 32 bits if it fits them.
func FormatInteger(n, base int64) (string, error) {
	switch err := checkBase(base); {
	case err != nil:
		return "", err
	case base == 10 || n >= 0:
		return strconv.FormatInt(n, int(base)), nil
	case n >= math.MinInt32:
		return strconv.FormatUint(uint64(uint32(n)), int(base)), nil
	}
	return strconv.FormatUint(uint64(n), int(base)), nil
}

// formatBits implements the formats X and B, which apply only to integers.
func formatBits(v Number, letter byte, digits int) (string, bool) {
	n, err := strconv.ParseInt(v.Text, 10, 64)
	base := int64(16)
	if letter|0x20 == 'b' {
		base = 2
	}
	s, _ := FormatInteger(n, base)
	if letter == 'X' {
		s = unicode15.ToUpper(s)
	}
	return strings.Repeat("0", max(0, digits-len(s))) + s, err == nil
}
