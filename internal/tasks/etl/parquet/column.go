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
	nothing kind = iota // the column has had only nulls so far
	boolean
	integer
	double
	timestamp
	text
	nested // an object or an array
	binary
)

// kindNames are the names of the kinds in a task definition.
var kindNames = [...]string{"null", "boolean", "int64", "double", "timestamp", "string", "json", "binary"}

func (k kind) node() pq.Node {
	switch k {
	case boolean:
		return pq.Leaf(pq.BooleanType)
	case integer:
		return pq.Int(64)
	case double:
		return pq.Leaf(pq.DoubleType)
	case timestamp:
		return pq.Timestamp(pq.Microsecond)
	case nested:
		return pq.JSON()
	case binary:
		return pq.Leaf(pq.ByteArrayType)
	default:
		return pq.String()
	}
}

func kindOf(v jsondoc.Value) kind {
	switch v.Kind() {
	case jsondoc.Null:
		return nothing
	case jsondoc.Bool:
		return boolean
	case jsondoc.Number:
		if _, ok := v.Int64(); ok {
			return integer
		}
		return double
	case jsondoc.String:
		if _, ok := timeOf(v); ok {
			return timestamp
		}
		return text
	default:
		return nested
	}
}

// parseTimestamp parses a JSON string that has a date, a time and a zone. Without a zone the value
// does not denote an instant, and remains a string.
func timeOf(v jsondoc.Value) (time.Time, bool) {
	raw := v.Raw()
	if len(raw) < len(`"2006-01-02T15:04:05Z"`) || raw[11] != 'T' {
		return time.Time{}, false
	}
	t, err := time.Parse(time.RFC3339Nano, string(raw[1:len(raw)-1]))
	return t, err == nil
}

// isExactDouble reports whether v is a number that a double holds without losing digits. A number
// with a fraction or an exponent qualifies if it has at most 17 significant digits, the most with
// which a double is printed.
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

// column infers the narrowest type that holds all values of a batch without loss.
type column struct {
	name     string
	kind     kind
	declared bool
	inexact  bool // a double would round one of the column's numbers
}

// observe widens the column's type to hold a value of kind k. A declared type is never widened:
// observe returns an error if the value does not fit it.
func (c *column) note(k kind, isExact bool) error {
	isNumber := func(k kind) bool { return k == integer || k == double }
	if c.declared {
		if k == c.kind || c.kind == double && k == integer || (c.kind == text || c.kind == nested) && k != binary {
			return nil
		}
		return fmt.Errorf("column %s is declared as %s, and the value is of the type %s", c.name, kindNames[c.kind], kindNames[k])
	}
	c.inexact = c.inexact || isNumber(k) && !isExact
	switch {
	case c.kind == nothing || c.kind == k:
		c.kind = k
	case c.kind == binary || k == binary:
		c.kind = binary
	case isNumber(c.kind) && isNumber(k):
		c.kind = double
	default:
		c.kind = text
	}
	if c.kind == double && c.inexact {
		c.kind = text
	}
	return nil
}

// value converts v, which must not be null, to the column's type.
func (c *column) value(v jsondoc.Value) pq.Value {
	switch c.kind {
	case boolean:
		b, _ := v.Bool()
		return pq.BooleanValue(b)
	case integer:
		n, _ := v.Int64()
		return pq.Int64Value(n)
	case double:
		f, _ := v.Float64()
		return pq.DoubleValue(f)
	case timestamp:
		t, _ := timeOf(v)
		return pq.Int64Value(t.UnixMicro())
	default:
		if v.Kind() == jsondoc.String && c.kind != nested {
			return pq.ByteArrayValue(v.Bytes(nil))
		}
		return pq.ByteArrayValue(v.Raw())
	}
}
