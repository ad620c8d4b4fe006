package dotnet

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// NumberStyle is a set of .NET's NumberStyles, which select the notations that a number may have.
type NumberStyle int64

const (
	leadingWhite NumberStyle = 1 << iota
	trailingWhite
	leadingSign
	trailingSign
	parentheses
	decimalPoint
	thousands
	exponent
	currencySymbol
	hexSpecifier
	binarySpecifier

	white      = leadingWhite | trailingWhite
	floatStyle = white | leadingSign | decimalPoint | exponent
	anyStyle   = hexSpecifier - 1
)

// NumberStyles returns the constants of the enum by name.
func NumberStyles() map[string]NumberStyle {
	return map[string]NumberStyle{
		"None": 0, "AllowLeadingWhite": leadingWhite, "AllowTrailingWhite": trailingWhite,
		"AllowLeadingSign": leadingSign, "AllowTrailingSign": trailingSign, "AllowParentheses": parentheses,
		"AllowDecimalPoint": decimalPoint, "AllowThousands": thousands, "AllowExponent": exponent,
		"AllowCurrencySymbol": currencySymbol, "AllowHexSpecifier": hexSpecifier, "AllowBinarySpecifier": binarySpecifier,
		"Integer": white | leadingSign, "HexNumber": white | hexSpecifier, "BinaryNumber": white | binarySpecifier,
		"Number": white | leadingSign | trailingSign | decimalPoint | thousands,
		"Float":  floatStyle, "Currency": anyStyle &^ exponent, "Any": anyStyle,
	}
}

// integerBits holds the width of each integer type. It is negative for signed types.
var integerBits = map[string]int{
	"sbyte": -8, "SByte": -8, "short": -16, "Int16": -16, "int": -32, "Int32": -32, "long": -64, "Int64": -64,
	"byte": 8, "Byte": 8, "ushort": 16, "UInt16": 16, "uint": 32, "UInt32": 32, "ulong": 64, "UInt64": 64,
}

// DefaultStyle returns the style for a numeric type if a call specifies none. Unlike in .NET, it
// allows a fraction and an exponent for all types.
func DefaultStyle(typ string) NumberStyle {
	if integerBits[typ] != 0 {
		return floatStyle
	}
	return floatStyle | thousands | trailingSign
}

// NormalizeInteger converts s from the given base to base 10. In other bases than 10, the top bit
// of a signed type is its sign.
func NormalizeInteger(s, typ string, base int64) (string, error) {
	if err := checkBase(base); err != nil || base == 10 {
		return s, err
	}
	if base == 16 {
		s = strings.TrimPrefix(unicode15.ToLower(s), "0x")
	}
	bits := integerBits[typ]
	n, err := strconv.ParseUint(s, int(base), max(bits, -bits))
	switch {
	case err != nil || bits == 0:
		return "", fmt.Errorf("%.40q is not of type %s in base %d", s, typ, base)
	case bits < 0:
		return strconv.FormatInt(int64(n)<<(64+bits)>>(64+bits), 10), nil
	}
	return strconv.FormatUint(n, 10), nil
}

func checkBase(base int64) error {
	if base != 2 && base != 8 && base != 10 && base != 16 {
		return fmt.Errorf("the base must be 2, 8, 10 or 16, not %d", base)
	}
	return nil
}

// NormalizeNumber converts s, a number of the C# type typ, to the notation of strconv.ParseFloat.
// The empty culture is the invariant one. White space around s is allowed in every style.
func NormalizeNumber(s, typ string, style NumberStyle, culture string) (string, error) {
	s = strings.TrimSpace(s)
	switch {
	case style&hexSpecifier != 0:
		return NormalizeInteger(s, typ, 16)
	case style&binarySpecifier != 0:
		return NormalizeInteger(s, typ, 2)
	}
	point, group, err := separators(culture)
	if err != nil {
		return "", err
	}
	var used NumberStyle
	digits := strings.Map(func(r rune) rune {
		switch {
		case r == point:
			used |= decimalPoint
			return '.'
		case r == group, r == '\'' && group == '’', unicode.IsSpace(r) && unicode.IsSpace(group):
			used |= thousands
			if used&decimalPoint == 0 || unicode.IsSpace(r) {
				return -1
			}
		case unicode.Is(unicode.Sc, r):
			used |= currencySymbol
			return -1
		case r == 'e', r == 'E':
			used |= exponent
			return r
		case r == '−':
			return '-'
		case unicode.IsSpace(r), strings.ContainsRune("0123456789+-()", r):
			return r
		}
		return '?' // ParseFloat rejects the number.
	}, s)
	digits, signStyle := moveSign(strings.TrimSpace(digits))
	if _, err := strconv.ParseFloat(digits, 64); err != nil || (used|signStyle)&^style != 0 {
		return "", fmt.Errorf("%.40q is not a number in this style and culture", s)
	}
	return digits, nil
}

// moveSign moves the sign of s to the front. It also returns the style in which s has its sign.
func moveSign(s string) (string, NumberStyle) {
	switch last := len(s) - 1; {
	case last < 1:
	case s[0] == '(' && s[last] == ')':
		return "-" + strings.TrimSpace(s[1:last]), parentheses
	case s[last] == '-', s[last] == '+':
		return s[last:] + s[:last], trailingSign
	case s[0] == '-', s[0] == '+':
		return s, leadingSign
	}
	return s, 0
}

// separators returns the decimal and group separators of a culture. Package message does not export
// them, so they are taken from a formatted number.
func separators(culture string) (point, group rune, err error) {
	if culture == "" {
		return '.', ',', nil
	}
	tag, err := language.Parse(culture)
	if err != nil {
		return 0, 0, fmt.Errorf("the culture %.20q is not known", culture)
	}
	for _, r := range message.NewPrinter(tag).Sprintf("%.1f", 1234567.5) {
		if !unicode.IsDigit(r) {
			group, point = point, r
		}
	}
	return point, group, nil
}
