package sql

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Column is a column of a table, as the server describes it.
type Column struct {
	Name           string
	Kind           Kind
	FractionDigits int // number of fractional-second digits that a time keeps
	// IsArray is set for a PostgreSQL array. The other fields then describe its elements.
	IsArray bool
}

// Kind classifies column types by how JSON values are formatted for them.
type Kind int

// The kinds of columns.
const (
	Other          Kind = iota // the server parses the text of the value
	Integer                    // includes integer types that are used as booleans
	Decimal                    // an exact number; not every server accepts an exponent for it
	Date                       // a date without a time
	Timestamp                  // a date and a time, without a zone
	ZonedTimestamp             // a date and a time, for which the server applies the zone offset
	Duration                   // an interval or a time of day
	Float32                    // a single-precision number that the server parses as a double
	Binary
)

// Append appends v, which must not be null, in a text form that the server parses for this column.
// A string is appended without quotes; dates and time spans are reformatted for columns of those
// types. For an Integer or Decimal column, a boolean becomes 1 or 0, and a number loses its
// exponent. Every other value is appended as JSON. Append fails for a value that a server would
// silently change, such as a fraction in an Integer column.
func (c Column) Append(dst []byte, v jsondoc.Value) ([]byte, error) {
	switch kind := v.Kind(); {
	case kind == jsondoc.String && (c.Kind == Date || c.Kind == Timestamp || c.Kind == ZonedTimestamp):
		return c.appendDate(dst, v.Str())
	case kind == jsondoc.String && c.Kind == Duration:
		return c.appendDuration(dst, v.Str()), nil
	case kind == jsondoc.String && c.Kind == Integer && decimalNumber.Match(v.Bytes(nil)):
		return c.appendNumber(dst, v.Bytes(nil))
	case kind == jsondoc.Number && c.Kind == Float32:
		return c.appendFloat32(dst, v)
	case kind == jsondoc.String:
		return append(dst, v.Bytes(nil)...), nil
	case c.Kind != Integer && c.Kind != Decimal:
	case kind == jsondoc.Bool:
		if b, _ := v.Bool(); b {
			return append(dst, '1'), nil
		}
		return append(dst, '0'), nil
	case kind == jsondoc.Number:
		return c.appendNumber(dst, v.Raw())
	}
	return v.AppendJSON(dst), nil
}

var decimalNumber = regexp.MustCompile(`^-?\d+(\.\d+)?([eE][-+]?\d+)?$`)

// appendFloat32 appends the exact value of the float32 that is nearest to v. MySQL would reject the
// shortest text of the largest float32, 3.4028235E+38, which is larger when read as a double. It
// would also store a number that is too small as 0.
func (c Column) appendFloat32(dst []byte, v jsondoc.Value) ([]byte, error) {
	single, err := strconv.ParseFloat(string(v.Raw()), 32)
	if double, _ := v.Float64(); err != nil || single == 0 && double != 0 {
		return nil, fmt.Errorf("column %q: %.40s is out of range", c.Name, v.Raw())
	}
	return strconv.AppendFloat(dst, single, 'g', -1, 64), nil
}

// appendNumber appends a number without an exponent. It operates on the decimal digits, so no
// precision is lost.
func (c Column) appendNumber(dst, number []byte) ([]byte, error) {
	if !bytes.ContainsAny(number, "eE") && (c.Kind == Decimal || bytes.IndexByte(number, '.') < 0) {
		return append(dst, number...), nil
	}
	mantissa, power, hasExponent := strings.Cut(unicode15.ToLower(string(number)), "e")
	exponent, err := strconv.Atoi(power)
	if hasExponent && (err != nil || exponent > exponentMax || exponent < -exponentMax) {
		return nil, fmt.Errorf("column %q: %.40s is out of range", c.Name, number)
	}
	mantissa, negative := strings.CutPrefix(mantissa, "-")
	integerPart, fraction, _ := strings.Cut(mantissa, ".")
	digits, point := integerPart+fraction, len(integerPart)+exponent
	digits = strings.Repeat("0", max(0, -point)) + digits + strings.Repeat("0", max(0, point-len(digits)))
	point = max(point, 0)
	integerPart, fraction = strings.TrimLeft(digits[:point], "0"), strings.TrimRight(digits[point:], "0")
	if fraction != "" && c.Kind == Integer { // reject a fraction, which MySQL would silently round
		return nil, fmt.Errorf("column %q takes integers, not %.40s", c.Name, number)
	}
	if negative {
		dst = append(dst, '-')
	}
	if dst = append(dst, integerPart...); integerPart == "" {
		dst = append(dst, '0')
	}
	if fraction != "" {
		dst = append(append(dst, '.'), fraction...)
	}
	return dst, nil
}
