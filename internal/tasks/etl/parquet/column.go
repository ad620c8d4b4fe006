package parquet

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	pq "github.com/parquet-go/parquet-go"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// kind is the type of a column.
type kind uint8

const (
	kindNull kind = iota // the column has had only nulls so far
	kindBoolean
	kindInt64
	kindDouble
	kindTimestamp
	kindString
	kindJSON // an object or an array
	kindBinary
)

// kindNames are the names of the kinds in a task definition.
var kindNames = [...]string{"null", "boolean", "int64", "double", "timestamp", "string", "json", "binary"}

func (k kind) schemaNode() pq.Node {
	switch k {
	case kindBoolean:
		return pq.Leaf(pq.BooleanType)
	case kindInt64:
		return pq.Int(64)
	case kindDouble:
		return pq.Leaf(pq.DoubleType)
	case kindTimestamp:
		return pq.Timestamp(pq.Microsecond)
	case kindJSON:
		return pq.JSON()
	case kindBinary:
		return pq.Leaf(pq.ByteArrayType)
	default:
		return pq.String()
	}
}

func inferKind(v jsondoc.Value) kind {
	switch v.Kind() {
	case jsondoc.Null:
		return kindNull
	case jsondoc.Bool:
		return kindBoolean
	case jsondoc.Number:
		if _, ok := v.Int64(); ok {
			return kindInt64
		}
		return kindDouble
	case jsondoc.String:
		if _, ok := parseTimestamp(v); ok {
			return kindTimestamp
		}
		return kindString
	default:
		return kindJSON
	}
}

// parseTimestamp parses a JSON string that has a date, a time and a zone. Without a zone the value
// does not denote an instant, and remains a string.
func parseTimestamp(v jsondoc.Value) (time.Time, bool) {
	raw := v.Raw()
	if len(raw) < len(`"2006-01-02T15:04:05Z"`) || raw[11] != 'T' {
		return time.Time{}, false
	}
	t, err := time.Parse(time.RFC3339Nano, string(raw[1:len(raw)-1]))
	return t, err == nil
}

// isExactDouble reports whether v is a number that a double holds without losing digits. An int64
// must keep its value. Any other number must be a way to print the double, as both 0.1 and
// 0.10000000000000001 are.
func isExactDouble(v jsondoc.Value) bool {
	f, ok := v.Float64()
	if !ok || math.IsInf(f, 0) {
		return false
	}
	if n, ok := v.Int64(); ok {
		return f < 1<<63 && int64(f) == n
	}
	digits := significantDigits(string(v.Raw()))
	return digits == significantDigits(strconv.FormatFloat(f, 'e', -1, 64)) ||
		digits == significantDigits(strconv.FormatFloat(f, 'e', len(digits)-1, 64))
}

// significantDigits returns the digits of a number's mantissa, without leading and trailing zeros.
func significantDigits(number string) string {
	if i := strings.IndexAny(number, "eE"); i >= 0 {
		number = number[:i]
	}
	return strings.Replace(strings.Trim(number, "-0."), ".", "", 1)
}

func isIntegerLiteral(v jsondoc.Value) bool { return !bytes.ContainsAny(v.Raw(), ".eE") }

// isLargeInteger reports whether v is in the range in which a double holds only some integers.
func isLargeInteger(v jsondoc.Value) bool {
	f, _ := v.Float64()
	return math.Abs(f) >= 1<<53 && isIntegerLiteral(v)
}

// column is a column that holds a field of the script's rows. If isDeclared is set, the task's
// definition fixes its kind. Otherwise its kind is the narrowest type that holds all values of a
// batch without loss.
type column struct {
	name             string
	spellings        []string // the names of the fields that fill the column, which differ only in case
	kind             kind
	isDeclared       bool
	hasInexactNumber bool // a double would round one of the column's numbers
}

// observe widens the column's type to hold the value v, whose kind is k.
// Integers mixed with doubles give a double, anything mixed with an attachment gives binary, and
// any other mixture gives a string. A double that would round one of the numbers also becomes a
// string.
//
// A declared type is never widened: observe returns an error if the value does not fit it.
func (c *column) observe(k kind, v jsondoc.Value) error {
	if c.isDeclared {
		return c.checkDeclared(k, v)
	}
	if isNumber(k) && (isLargeInteger(v) || !isExactDouble(v)) {
		c.hasInexactNumber = true
	}
	switch {
	case c.kind == kindNull || c.kind == k:
		c.kind = k
	case c.kind == kindBinary || k == kindBinary:
		c.kind = kindBinary
	case isNumber(c.kind) && isNumber(k):
		c.kind = kindDouble
	default:
		c.kind = kindString
	}
	if c.kind == kindDouble && c.hasInexactNumber {
		c.kind = kindString
	}
	return nil
}

func isNumber(k kind) bool { return k == kindInt64 || k == kindDouble }

// checkDeclared returns an error if v, whose kind is k, does not fit the declared type. A double
// column takes any number, and rounds it, and a string or JSON column takes anything but
// an attachment.
func (c *column) checkDeclared(k kind, v jsondoc.Value) error {
	var reason string
	switch {
	case c.kind == kindDouble && isNumber(k):
		return nil
	case k == c.kind, (c.kind == kindString || c.kind == kindJSON) && k != kindBinary:
		return nil
	case c.kind == kindTimestamp && k == kindString:
		reason = "is not a time with a zone, such as 2026-05-01T10:00:00Z: if it is a time in UTC, append Z in the script"
	case c.kind == kindInt64 && k == kindDouble:
		reason = "is not a 64-bit integer"
	case c.kind == kindBinary:
		reason = "is not an attachment"
	default:
		reason = "is of the type " + kindNames[k]
	}
	return fmt.Errorf("column %s is declared as %s, and the value %s", c.name, kindNames[c.kind], reason)
}

// fieldName returns the name of the field of r that holds the column's value, if r has one.
func (c *column) fieldName(r row) string {
	if len(c.spellings) == 1 {
		return c.spellings[0]
	}
	for _, name := range c.spellings {
		if r.hasValue(name) {
			return name
		}
	}
	return c.name
}

// convert converts v, which must not be null, to the column's type.
func (c *column) convert(v jsondoc.Value) pq.Value {
	switch c.kind {
	case kindBoolean:
		b, _ := v.Bool()
		return pq.BooleanValue(b)
	case kindInt64:
		n, _ := v.Int64()
		return pq.Int64Value(n)
	case kindDouble:
		f, _ := v.Float64()
		return pq.DoubleValue(f)
	case kindTimestamp:
		t, _ := parseTimestamp(v)
		return pq.Int64Value(t.UnixMicro())
	default:
		if v.Kind() == jsondoc.String && c.kind != kindJSON {
			return pq.ByteArrayValue(v.Bytes(nil))
		}
		return pq.ByteArrayValue(v.Raw())
	}
}
