package parquet

import (
	"bytes"
	"fmt"
	"math"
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

// isExactDouble reports whether v is a number that a double holds without losing digits. An integer
// qualifies if it is below 2^53. A number with a fraction or an exponent qualifies if it has at
// most 17 significant digits, which is the most that printing a double yields.
func isExactDouble(v jsondoc.Value) bool {
	f, ok := v.Float64()
	if !ok || math.IsInf(f, 0) {
		return false
	}
	raw := v.Raw()
	exponent := bytes.IndexAny(raw, "eE")
	if exponent < 0 && bytes.IndexByte(raw, '.') < 0 {
		return math.Abs(f) < 1<<53
	}
	if exponent >= 0 {
		raw = raw[:exponent]
	}
	digits := bytes.Trim(raw, "-0.")
	return len(digits)-bytes.Count(digits, []byte(".")) <= 17
}

// column is a column that holds a field of the script's rows. If isDeclared is set, the task's
// definition fixes its kind. Otherwise its kind is the narrowest type that holds all values of a
// batch without loss.
type column struct {
	name             string
	kind             kind
	isDeclared       bool
	hasInexactNumber bool // a double would round one of the column's numbers
}

// observe widens the column's type to hold a value of kind k; isExact is the value's isExactDouble.
// Integers mixed with doubles give a double, anything mixed with an attachment gives binary, and
// any other mixture gives a string. A double that would round one of the numbers also becomes a
// string.
//
// A declared type is never widened: observe returns an error if the value does not fit it. Besides
// values of its own kind, a double column takes integers, and a string or JSON column takes
// anything but an attachment.
func (c *column) observe(k kind, isExact bool) error {
	isNumber := func(k kind) bool { return k == kindInt64 || k == kindDouble }
	if c.isDeclared {
		if k == c.kind || c.kind == kindDouble && k == kindInt64 || (c.kind == kindString || c.kind == kindJSON) && k != kindBinary {
			return nil
		}
		return fmt.Errorf("column %s is declared as %s, and the value is of the type %s", c.name, kindNames[c.kind], kindNames[k])
	}
	c.hasInexactNumber = c.hasInexactNumber || isNumber(k) && !isExact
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
