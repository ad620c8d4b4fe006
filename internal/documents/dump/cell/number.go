package cell

import (
	"bytes"
	"net/netip"
	"slices"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// minusSign is U+2212, which typesetters and some spreadsheets put before negative numbers.
var minusSign = []byte("\u2212")

// groupSeparators are the thousands separators other than the comma and the point.
var groupSeparators = [][]byte{[]byte(" "), []byte("'"), []byte("\u00a0"), []byte("\u202f"), []byte("\u2019")}

// AppendNumber converts a formatted number to a JSON number and appends it. The cell uses the given
// decimal separator, and may group its digits in threes. ok is false if the cell is not such a
// number. That includes digits with a leading zero, which are taken for a code, such as a postal
// code.
func AppendNumber(dst, cell []byte, decimal byte) (number []byte, ok bool) {
	before := len(dst)
	fail := func() ([]byte, bool) { return dst[:before], false }
	if rest, negative := bytes.CutPrefix(cell, minusSign); negative {
		cell, dst = rest, append(dst, '-')
	} else if rest, negative := bytes.CutPrefix(cell, []byte{'-'}); negative {
		cell, dst = rest, append(dst, '-')
	}
	integer, fraction, hasFraction := bytes.Cut(cell, []byte{decimal})
	if hasFraction && (len(fraction) == 0 || countDigits(fraction) < len(fraction)) {
		return fail()
	}
	n := countDigits(integer)
	if n == 0 || n > 1 && integer[0] == '0' {
		return fail()
	}
	dst, integer = append(dst, integer[:n]...), integer[n:]
	if len(integer) > 0 {
		separator := leadingGroupSeparator(integer, decimal)
		if separator == nil || n > 3 || dst[len(dst)-n] == '0' {
			return fail()
		}
		for len(integer) > 0 {
			group, hasSeparator := bytes.CutPrefix(integer, separator)
			if !hasSeparator || countDigits(group) < 3 {
				return fail()
			}
			dst, integer = append(dst, group[:3]...), group[3:]
		}
	}
	if hasFraction {
		dst = append(append(dst, '.'), fraction...)
	}
	return dst, true
}

// leadingGroupSeparator returns the thousands separator that text starts with, or nil.
func leadingGroupSeparator(text []byte, decimal byte) []byte {
	if c := text[0]; c != decimal && (c == ',' || c == '.') {
		return text[:1]
	}
	i := slices.IndexFunc(groupSeparators, func(separator []byte) bool { return bytes.HasPrefix(text, separator) })
	if i < 0 {
		return nil
	}
	return groupSeparators[i]
}

// classifyJSONNumber returns the kind of a JSON number or of digits with a leading zero. It returns
// 0 for any other cell, and for a number that is too large for a document. To be fast, it checks
// the size only of numbers that are very long or have an exponent of three or more digits.
func classifyJSONNumber(cell []byte) Kinds {
	kind := classifyDigits(cell)
	const finiteLengthMax = 200 // a number up to this length is finite if its exponent has at most two digits
	if n := len(cell); kind.Has(JSONNumbers) &&
		(n > finiteLengthMax || kind != Integer && n > 4 && countDigits(cell[n-3:]) == 3 && bytes.ContainsAny(cell, "eE")) {
		// 12e4567 is too large for a document, and is probably a hash
		if _, err := jsondoc.Parse(cell); err != nil {
			return 0
		}
	}
	return kind
}

// classifyDigits is like classifyJSONNumber, but checks only the syntax, and not whether the number
// is finite.
func classifyDigits(cell []byte) Kinds {
	const digitsMax = 15 // all integers of this length are exact in a float64
	digits := cell
	if cell[0] == '-' {
		digits = cell[1:]
	}
	n := countDigits(digits)
	rest := digits[n:]
	switch {
	case n == 0:
		return 0
	case n > 1 && digits[0] == '0':
		if len(rest) == 0 {
			return LeadingZero
		}
		return 0
	case len(rest) == 0 && n > digitsMax:
		return LongDigits
	case len(rest) == 0:
		return Integer
	}
	kind := Exponent
	if rest[0] == '.' {
		places := countDigits(rest[1:])
		if kind, rest = Fraction, rest[1+places:]; places == 0 {
			return 0
		}
		if len(rest) == 0 && places == 3 && n <= 3 && digits[0] != '0' {
			return PointOrGroup
		}
		if len(rest) == 0 {
			return Fraction
		}
	}
	if rest[0]|0x20 != 'e' {
		return 0
	}
	if rest = rest[1:]; len(rest) > 0 && (rest[0] == '+' || rest[0] == '-') {
		// Programs write an exponent with its sign, and codes such as 1E5 have none. So the cell is
		// certainly a number, and gets the kind Fraction instead of the doubtful Exponent.
		kind, rest = Fraction, rest[1:]
	}
	if len(rest) == 0 || countDigits(rest) < len(rest) {
		return 0
	}
	return kind
}

// classifyFormatted returns the kind of a formatted number, or 0. It finds the kind by trying both
// decimal separators. For an IP address such as 192.168.100.200, which would pass as PointGroups,
// it returns Word.
func classifyFormatted(cell []byte) Kinds {
	var scratch [dateOrNumberBytesMax + 2]byte
	_, validWithPoint := AppendNumber(scratch[:0], cell, '.')
	_, validWithComma := AppendNumber(scratch[:0], cell, ',')
	hasComma := bytes.IndexByte(cell, ',') >= 0
	switch {
	case validWithPoint && validWithComma && hasComma:
		return CommaOrGroup
	case validWithPoint && validWithComma && bytes.IndexByte(cell, '.') < 0:
		return SpaceGroups
	case validWithPoint && validWithComma:
		return Amount // 1.234 after a typographic minus
	case validWithPoint:
		return CommaGroups
	case validWithComma && hasComma:
		return CommaFraction
	case validWithComma:
		if _, err := netip.ParseAddr(string(cell)); err == nil {
			return Word
		}
		return PointGroups
	}
	if cell[0] == '+' || cell[0] == '0' { // probably a phone number
		return 0
	}
	for _, decimal := range []byte{'.', ','} {
		if _, ok := AppendAmount(scratch[:0], cell, decimal); ok {
			return Amount
		}
	}
	return 0
}

// AppendAmount is a more lenient AppendNumber, for a cell that is known to be a number. It also
// accepts a currency symbol, a plus sign, a trailing minus sign or parentheses for negative
// numbers, an exponent, leading zeros, and a missing zero before the decimal separator.
func AppendAmount(dst, cell []byte, decimal byte) (number []byte, ok bool) {
	cell, negative := trimSignAndCurrency(cell)
	if len(cell) == 0 || !isDigit(cell[0]) && cell[0] != decimal {
		return dst, false
	}
	var exponent []byte
	if i := bytes.IndexAny(cell, "eE"); i >= 0 {
		cell, exponent = cell[:i], cell[i:]
		if classifyJSONNumber(append([]byte{'1'}, exponent...)) == 0 {
			return dst, false
		}
	}
	for len(cell) > 1 && cell[0] == '0' && isDigit(cell[1]) {
		cell = cell[1:]
	}
	if cell[0] == decimal {
		cell = append([]byte{'0'}, cell...)
	}
	if number = dst; negative {
		number = append(number, '-')
	}
	if number, ok = AppendNumber(number, cell, decimal); !ok {
		return dst, false
	}
	if number = append(number, exponent...); classifyJSONNumber(number[len(dst):]) == 0 {
		return dst, false
	}
	return number, true
}

// trimSignAndCurrency removes the currency symbol and one sign from around a number.
func trimSignAndCurrency(cell []byte) (digits []byte, negative bool) {
	trim := func(b []byte) []byte {
		return bytes.TrimFunc(b, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Sc, r) })
	}
	cell = trim(cell)
	if n := len(cell); n > 2 && cell[0] == '(' && cell[n-1] == ')' {
		return trim(cell[1 : n-1]), true
	}
	for _, minus := range [][]byte{{'-'}, minusSign} {
		if rest, ok := bytes.CutPrefix(cell, minus); ok {
			return trim(rest), true
		}
		if rest, ok := bytes.CutSuffix(cell, minus); ok {
			return trim(rest), true
		}
	}
	return trim(bytes.TrimPrefix(cell, []byte{'+'})), false
}
