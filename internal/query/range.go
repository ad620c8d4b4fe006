package query

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Clients write these strings for a range without a lower or an upper bound.
const (
	noLowerBound = "*"
	noUpperBound = "NULL"
)

// bounds holds the ends of a range as written in the query. An omitted end is nil.
type bounds struct {
	low, high                   rql.Value
	lowExclusive, highExclusive bool
}

func (t *translator) translateBetween(c *rql.Between) inverted.Query {
	return t.rangeQuery(t.operandField(c.Operand), bounds{low: c.Low, high: c.High})
}

// rangeQuery returns a query for the values within b. Both ends must be numbers or both strings,
// because values of different kinds are not ordered.
func (t *translator) rangeQuery(field string, b bounds) inverted.Query {
	r := inverted.Range{Field: field, LowExclusive: b.lowExclusive, HighExclusive: b.highExclusive}
	r.Low = t.evalBound(b.low, noLowerBound)
	r.High = t.evalBound(b.high, noUpperBound)
	switch {
	case r.Low == nil && r.High == nil: // an unbounded range only requires that the field exists
		return existsQuery(field)
	case r.Low != nil && r.High != nil && r.Low.Kind() != r.High.Kind():
		t.reject(b.high.Position(), "a range cannot begin with a "+kindName(r.Low)+" and end with a "+kindName(r.High),
			"use the same type for both bounds")
	}
	return r
}

func kindName(v *jsondoc.Value) string {
	if v.Kind() == jsondoc.Number {
		return "number"
	}
	return "string"
}

// evalBound returns one end of a range, or nil if v is omitted, null, or the string noBoundText.
func (t *translator) evalBound(v rql.Value, noBoundText string) *jsondoc.Value {
	if v == nil {
		return nil
	}
	value := t.evalValue(v)
	switch value.Kind() {
	case jsondoc.Null:
		return nil
	case jsondoc.Number:
		return &value
	case jsondoc.String:
		if value.Str() == noBoundText {
			return nil
		}
		return &value
	case jsondoc.Bool:
		text := stringValue(string(value.Raw())) // booleans are ordered as strings
		return &text
	case jsondoc.Array, jsondoc.Object:
	}
	t.reject(v.Position(), "an "+value.Kind().String()+" cannot be used in a range comparison", "compare with a number or a string")
	return nil
}
