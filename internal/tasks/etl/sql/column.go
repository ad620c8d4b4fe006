package sql

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Column is one of a table, as the server describes it.
type Column struct {
	Name   string
	Kind   Kind
	Digits int // of a second, that a Timestamp keeps
}

// Kind sorts the types of columns by how JSON values are written for them.
type Kind int

// The kinds.
const (
	Other     Kind = iota // the server reads the value's text
	Integer               // also what stands in for a boolean
	Decimal               // an exact number, which not every server reads with an exponent
	Date                  // a day
	Timestamp             // a day and a time, without a zone
	Binary
	Array // of PostgreSQL
)

// Append appends the text that the server reads as v, which is not null.
func (c Column) Append(dst []byte, v jsondoc.Value) ([]byte, error) {
	switch kind := v.Kind(); {
	case kind == jsondoc.String && (c.Kind == Date || c.Kind == Timestamp):
		return c.appendDate(dst, v.Str()), nil
	case kind == jsondoc.String:
		return append(dst, v.Bytes(nil)...), nil
	case c.Kind != Integer && c.Kind != Decimal:
	case kind == jsondoc.Bool:
		if is, _ := v.Bool(); is {
			return append(dst, '1'), nil
		}
		return append(dst, '0'), nil
	case kind == jsondoc.Number:
		return c.appendNumber(dst, v.Raw())
	}
	return v.AppendJSON(dst), nil
}

// appendDate writes what documents have in a form that all servers read. They would drop the offset of a time, or refuse it. Other texts are theirs to judge.
func (c Column) appendDate(dst []byte, text string) []byte {
	at, err := instant.Parse(text)
	switch {
	case err != nil:
		return append(dst, text...)
	case c.Kind == Date:
		return append(dst, text[:len("2006-01-02")]...)
	case at.UTC().Year() > 9999:
		return append(dst, text...)
	}
	// Cut, not rounded: the last instant of the year 9999 is a common "never".
	end := len(dst) + len("2006-01-02T15:04:05")
	if c.Digits > 0 {
		end += 1 + min(c.Digits, 7)
	}
	return instant.Append(dst, at)[:end]
}

// appendNumber writes a number without an exponent. It works on the digits, so none is lost.
func (c Column) appendNumber(dst, number []byte) ([]byte, error) {
	if !bytes.ContainsAny(number, "eE") && (c.Kind == Decimal || bytes.IndexByte(number, '.') < 0) {
		return append(dst, number...), nil
	}
	mantissa, power, has := strings.Cut(strings.ToLower(string(number)), "e")
	exponent, err := strconv.Atoi(power)
	if has && (err != nil || exponent > exponentMax || exponent < -exponentMax) {
		return nil, fmt.Errorf("column %q: %.40s is out of range", c.Name, number)
	}
	mantissa, negative := strings.CutPrefix(mantissa, "-")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits, point := whole+fraction, len(whole)+exponent
	digits = strings.Repeat("0", max(0, -point)) + digits + strings.Repeat("0", max(0, point-len(digits)))
	point = max(point, 0)
	whole, fraction = strings.TrimLeft(digits[:point], "0"), strings.TrimRight(digits[point:], "0")
	if fraction != "" && c.Kind == Integer { // MySQL would round it
		return nil, fmt.Errorf("column %q takes integers, not %.40s", c.Name, number)
	}
	if negative {
		dst = append(dst, '-')
	}
	if dst = append(dst, whole...); whole == "" {
		dst = append(dst, '0')
	}
	if fraction != "" {
		dst = append(append(dst, '.'), fraction...)
	}
	return dst, nil
}
