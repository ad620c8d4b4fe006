package dotnet

import (
	"math"
	"strconv"
	"strings"
)

// Number is a number that FormatNumber can format.
type Number interface {
	// String returns the number in its default format.
	String() string
	// Fixed returns the number times 10^shift without an exponent, rounded to at most the given
	// number of fractional digits.
	Fixed(shift, places int) string
}

// FormatNumber formats a number with one of .NET's standard formats, or with a pattern such as
// #,##0.00. A standard format is a letter in either case, with an optional precision:
//   - D5 is an integer with at least 5 digits.
//   - F2 has 2 fractional digits, which is also the default for F, N and P.
//   - N2 is like F2, with thousands separators.
//   - P0 is a percentage without fractional digits.
//   - G and R are the default format, and G3 has 3 significant digits.
//   - E2 has an exponent and 2 fractional digits.
//   - X4 and B4 are hexadecimal and binary integers with at least 4 digits.
//
// The layout must not be empty.
func FormatNumber(v Number, layout string) (string, bool) {
	precision, err := strconv.Atoi(layout[1:])
	if err != nil && layout[1:] != "" || precision < 0 || precision > 100 {
		return formatPattern(v, layout)
	}
	places := precision
	if layout[1:] == "" {
		places = 2
	}
	switch layout[0] | 0x20 {
	case 'd':
		integer, _, _ := strings.Cut(v.Fixed(0, 28), ".")
		return formatFixed(integer, 0, precision, false), true
	case 'f':
		return formatFixed(v.Fixed(0, places), places, 1, false), true
	case 'n':
		return formatFixed(v.Fixed(0, places), places, 1, true), true
	case 'p':
		return formatFixed(v.Fixed(2, places), places, 1, true) + " %", true
	case 'x', 'b':
		return formatBits(v, layout[0], precision)
	case 'e':
		if layout[1:] == "" {
			precision = 6
		}
		return formatFloat(v, layout[0], precision), true
	case 'g', 'r':
		if layout[0]|0x20 == 'g' && precision > 0 && precision <= 15 {
			return formatFloat(v, layout[0], precision), true
		}
		return v.String(), true
	}
	return formatPattern(v, layout)
}

// formatPattern formats a number with a pattern, in which 0 is a required digit and # an optional
// one. Text around the digits is copied, and a % in it multiplies the number by 100. formatPattern
// returns false for the features that it does not support: sections separated by semicolons,
// escapes and quotes, and commas other than thousands separators.
func formatPattern(v Number, layout string) (string, bool) {
	start, end := strings.IndexAny(layout, "0#."), strings.LastIndexAny(layout, "0#.")+1
	if start < 0 || strings.Trim(layout[start:end], "0#.,") != "" || strings.ContainsAny(layout, ";\\'\"") {
		return "", false
	}
	shift := 0
	if strings.Contains(layout, "%") {
		shift = 2
	}
	integer, fraction, _ := strings.Cut(layout[start:end], ".")
	if strings.ContainsAny(fraction, ".,") || strings.HasSuffix(integer, ",") {
		return "", false
	}
	s := formatFixed(v.Fixed(shift, len(fraction)), len(fraction), strings.Count(integer, "0"), strings.Contains(integer, ","))
	for optional := len(fraction) - 1 - strings.LastIndexByte(fraction, '0'); optional > 0 && strings.HasSuffix(s, "0"); optional-- {
		s = s[:len(s)-1]
	}
	return layout[:start] + strings.TrimSuffix(s, ".") + layout[end:], true
}

// formatFixed pads s to the given number of fractional digits, at least integerDigits digits
// before the point, and thousands separators if commas is set.
func formatFixed(s string, places, integerDigits int, commas bool) string {
	sign := ""
	if strings.HasPrefix(s, "-") {
		sign, s = "-", s[1:]
	}
	digits, fraction, _ := strings.Cut(s, ".")
	digits = strings.TrimLeft(digits, "0")
	digits = strings.Repeat("0", max(0, integerDigits-len(digits))) + digits
	if commas {
		for i := len(digits) - 3; i > 0; i -= 3 {
			digits = digits[:i] + "," + digits[i:]
		}
	}
	if places > 0 {
		digits += "." + fraction + strings.Repeat("0", places-len(fraction))
	}
	return sign + digits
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
	n, err := strconv.ParseInt(v.String(), 10, 64)
	base := int64(16)
	if letter|0x20 == 'b' {
		base = 2
	}
	s, _ := FormatInteger(n, base)
	if letter == 'X' {
		s = strings.ToUpper(s)
	}
	return strings.Repeat("0", max(0, digits-len(s))) + s, err == nil
}

// formatFloat implements the formats E and G, with the precision of a float64.
func formatFloat(v Number, letter byte, precision int) string {
	f, _ := strconv.ParseFloat(v.String(), 64)
	s := strconv.FormatFloat(f, letter, precision, 64)
	if i := len(s) - 2; letter|0x20 == 'e' && !isDigit(s[i-1]) {
		return s[:i] + "0" + s[i:] // The exponent has three digits.
	}
	return s
}
