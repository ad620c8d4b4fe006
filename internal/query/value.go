package query

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// evalValue evaluates the right side of an operator. After an error it returns null.
func (pl *planner) evalValue(v rql.Value) jsondoc.Value {
	switch v := v.(type) {
	case *rql.StringLit:
		return stringValue(v.Text)
	case *rql.NumberLit:
		return pl.numberValue(v)
	case *rql.BoolLit:
		return mustParse(fmt.Sprint(v.Value))
	case *rql.NullLit:
		return mustParse("null")
	case *rql.Param:
		value, err := pl.params.get(v)
		if err != nil {
			pl.fail(err)
		}
		return value
	case *rql.Path:
		pl.reject(v.Pos, fmt.Sprintf("a condition compares a field with a value, and %s is a field", v.Text()),
			"put strings in quotes; to compare two fields, use a filter clause, or compute the comparison in an index")
	case *rql.Call:
		return pl.evalCall(v)
	}
	return jsondoc.Value{}
}

// evalList evaluates the operands of the in operator. Arrays are flattened at any depth.
func (pl *planner) evalList(operands []rql.Value) []jsondoc.Value {
	values := make([]jsondoc.Value, 0, len(operands))
	for _, v := range operands {
		pl.evalValue(v).Walk("", func(item jsondoc.Value) bool {
			values = append(values, item)
			return true
		})
	}
	return values
}

// evalText evaluates v as a string. Numbers and booleans are formatted, and the items of an array
// are joined as words. It returns false for null and objects.
func (pl *planner) evalText(v rql.Value) (string, bool) {
	value := pl.evalValue(v)
	switch value.Kind() {
	case jsondoc.String:
		return value.Str(), true
	case jsondoc.Number, jsondoc.Bool:
		return string(value.Raw()), true
	case jsondoc.Array:
		return condition.SearchText(value), true
	default:
		return "", false
	}
}

// evalNumber evaluates v as a number from low to high, inclusive. want describes the valid range
// for the error message.
func (pl *planner) evalNumber(v rql.Value, want string, low, high float64) float64 {
	n, ok := pl.evalValue(v).Float64()
	if pl.err == nil && (!ok || n < low || n > high) {
		pl.reject(v.Position(), fmt.Sprintf("found %s, expected %s", rql.FormatValue(v), want), "")
	}
	return n
}

// numberValue converts an RQL number, which may have forms that JSON does not allow: 007, 500_000.
func (pl *planner) numberValue(v *rql.NumberLit) jsondoc.Value {
	if f, _ := v.Float64(); math.IsInf(f, 0) {
		pl.reject(v.Pos, "the number "+v.Text+" is out of range", "the largest number is 1.7e308")
		return jsondoc.Value{}
	}
	text := strings.ReplaceAll(v.Text, "_", "")
	digits, negative := strings.CutPrefix(text, "-")
	for len(digits) > 1 && digits[0] == '0' && digits[1] >= '0' && digits[1] <= '9' {
		digits = digits[1:]
	}
	if negative {
		digits = "-" + digits
	}
	return mustParse(digits)
}

func stringValue(s string) jsondoc.Value { return mustParse(string(jsondoc.AppendString(nil, s))) }

// mustParse parses JSON text that this package generated.
func mustParse(text string) jsondoc.Value {
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		panic(fmt.Sprintf("BUG: %s is not valid JSON: %v", text, err))
	}
	return doc.Root()
}

// evalCall evaluates a function call on the right side of an operator. A missing compare-exchange
// value is null. Other results are added to pl.externalValues, so that they affect the etag.
func (pl *planner) evalCall(c *rql.Call) jsondoc.Value {
	switch c.Name {
	case "cmpxchg":
	case "now":
		return pl.evalTimeCall(c, pl.env.Now)
	case "today":
		return pl.evalTimeCall(c, pl.env.Now.UTC().Truncate(24*time.Hour))
	default:
		pl.reject(c.Pos, c.Name+"() is a field: put it on the left side of the operator", "a condition compares a field with a value")
		return jsondoc.Value{}
	}
	pl.readsCompareExchange = true
	key, _ := pl.evalText(c.Args[0])
	if pl.env.CompareExchange == nil || pl.err != nil {
		return mustParse("null")
	}
	doc, ok, err := pl.env.CompareExchange.CompareExchange(key)
	if err != nil {
		pl.fail(fmt.Errorf("read the compare-exchange value %q: %w", key, err))
	}
	value := doc.Root()
	for _, s := range c.Member {
		if value, ok = value.Field(s.Name); !ok {
			break
		}
	}
	if !ok {
		return mustParse("null")
	}
	pl.externalValues = append(pl.externalValues, value.Raw()...)
	return value
}

// evalTimeCall formats instant as a date of a document, or returns a part, as for now().Year.
func (pl *planner) evalTimeCall(c *rql.Call, instant time.Time) jsondoc.Value {
	value := stringValue(string(timestamp.Append(nil, instant)))
	for _, s := range c.Member {
		part, ok := value.Member(s.Name)
		if !ok {
			pl.reject(c.Pos, quote(s.Name)+" is not a date component", "write "+c.Name+"().Year, Month, Day or Date")
			return part
		}
		value = part
	}
	pl.externalValues = append(pl.externalValues, value.Raw()...)
	return value
}
