package sql

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// Column is a column of a table, as the server describes it.
type Column struct {
	Name           string
	Kind           Kind
	FractionDigits int // number of fractional-second digits that a Timestamp keeps
}

// Kind classifies column types by how JSON values are formatted for them.
type Kind int

// The kinds of columns.
const (
	Other     Kind = iota // the server parses the text of the value
	Integer               // includes integer types that are used as booleans
	Decimal               // an exact number; not every server accepts an exponent for it
	Date                  // a date without a time
	Timestamp             // a date and a time, without a zone
	Binary
	Array // a PostgreSQL array
)

// Append appends v, which must not be null, in a text form that the server parses for this column.
// A string is appended without quotes, and is reformatted only for a Date or Timestamp column. For
// an Integer or Decimal column, a boolean becomes 1 or 0, and a number loses its exponent. Every
// other value is appended as JSON. Append fails for a number with a fraction in an Integer column,
// and for an exponent that would expand to too many digits.
func (c Column) Append(dst []byte, v jsondoc.Value) ([]byte, error) {
	switch kind := v.Kind(); {
	case kind == jsondoc.String && (c.Kind == Date || c.Kind == Timestamp):
		return c.appendDate(dst, v.Str()), nil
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

// appendDate converts a date that timestamp.Parse accepts to a form that all servers parse. The
// servers would otherwise drop the zone offset of a time, or reject it. A Date column gets the date
// as it is written. A Timestamp column gets the time in UTC, without a zone, and with
// c.FractionDigits fractional digits, but at most the seven that timestamp.Append writes. Other
// strings are passed through for the server to validate.
func (c Column) appendDate(dst []byte, text string) []byte {
	at, err := timestamp.Parse(text)
	switch {
	case err != nil:
		return append(dst, text...)
	case c.Kind == Date:
		return append(dst, text[:len("2006-01-02")]...)
	case at.UTC().Year() > 9999:
		return append(dst, text...)
	}
	// Truncate instead of rounding. The last instant of the year 9999 is commonly used to mean
	// "never", and rounding it up would be out of range.
	end := len(dst) + len("2006-01-02T15:04:05")
	if c.FractionDigits > 0 {
		end += 1 + min(c.FractionDigits, 7)
	}
	return timestamp.Append(dst, at)[:end]
}

// appendNumber appends a number without an exponent. It operates on the decimal digits, so no
// precision is lost.
func (c Column) appendNumber(dst, number []byte) ([]byte, error) {
	if !bytes.ContainsAny(number, "eE") && (c.Kind == Decimal || bytes.IndexByte(number, '.') < 0) {
		return append(dst, number...), nil
	}
	mantissa, power, hasExponent := strings.Cut(strings.ToLower(string(number)), "e")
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
