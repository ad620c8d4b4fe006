package linq

import (
	"strconv"
	"strings"

	dec "github.com/rookerydb/rookery/internal/query/linq/decimal"
)

// formatNumber formats a number with one of .NET's standard formats, or with a pattern such as
// #,##0.00. A standard format is a letter in either case, with an optional precision:
//   - D5 is an integer with at least 5 digits.
//   - F2 has 2 fractional digits, which is also the default for F, N and P.
//   - N2 is like F2, with thousands separators.
//   - P0 is a percentage without fractional digits.
//   - G is the default format.
func formatNumber(v value, layout string) (string, bool) {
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
		return formatFixed(truncate(v), 0, precision, false), true
	case 'f':
		return formatFixed(v, places, 1, false), true
	case 'n':
		return formatFixed(v, places, 1, true), true
	case 'p':
		return formatFixed(multiply(v, intValue(100)), places, 1, true) + " %", true
	case 'g':
		return string(appendNumber(nil, v)), true
	}
	return formatPattern(v, layout)
}

// formatPattern formats a number with a pattern, in which 0 is a required digit and # an optional
// one. Text around the digits is copied, and a % in it multiplies the number by 100. formatPattern
// returns false for the features that it does not support: sections separated by semicolons,
// escapes and quotes, and commas other than thousands separators.
func formatPattern(v value, layout string) (string, bool) {
	start, end := strings.IndexAny(layout, "0#."), strings.LastIndexAny(layout, "0#.")+1
	if start < 0 || strings.Trim(layout[start:end], "0#.,") != "" || strings.ContainsAny(layout, ";\\'\"") {
		return "", false
	}
	if strings.Contains(layout, "%") {
		v = multiply(v, intValue(100))
	}
	integer, fraction, _ := strings.Cut(layout[start:end], ".")
	if strings.ContainsAny(fraction, ".,") || strings.HasSuffix(integer, ",") {
		return "", false
	}
	s := formatFixed(v, len(fraction), strings.Count(integer, "0"), strings.Contains(integer, ","))
	for optional := len(fraction) - 1 - strings.LastIndexByte(fraction, '0'); optional > 0 && strings.HasSuffix(s, "0"); optional-- {
		s = s[:len(s)-1]
	}
	return layout[:start] + strings.TrimSuffix(s, ".") + layout[end:], true
}

// formatFixed formats v with the given number of fractional digits, at least integerDigits digits
// before the point, and thousands separators if commas is set. Halves are rounded away from zero,
// except that a value of kind double is rounded as strconv.FormatFloat does.
func formatFixed(v value, places, integerDigits int, commas bool) string {
	var s string
	if v.kind == double {
		s = strconv.FormatFloat(v.float(), 'f', places, 64)
	} else {
		s = string(appendNumber(nil, roundToPlaces(v, places, dec.AwayFromZero)))
	}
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
