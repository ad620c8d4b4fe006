package query

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// evalValue evaluates the right side of an operator. After an error it returns null.
func (pl *planner) evalValue(v rql.Value) jsondoc.Value {
	if rql.IsComputed(v) {
		value, err := condition.Fold(v, pl.conditionScope(nil))
		if err != nil {
			pl.fail(err)
		}
		return value
	}
	switch v := v.(type) {
	case *rql.Path:
		pl.reject(v.Pos, fmt.Sprintf("found the field %s, expected a value", v.Text()),
			"put strings in quotes; two fields can be compared with = != < <= > >=, and on an index only in filter")
		return jsondoc.Value{}
	case *rql.Call:
		return pl.evalCall(v)
	}
	for i := range pl.recent {
		if pl.recent[i].operand == v {
			return pl.recent[i].value
		}
	}
	value, err := condition.Constant(v, pl.params.doc)
	if err != nil {
		pl.fail(err)
	}
	copy(pl.recent[1:], pl.recent[:])
	pl.recent[0] = evaluatedOperand{v, value}
	return value
}

// evaluatedOperand is a literal or a parameter with its value.
type evaluatedOperand struct {
	operand rql.Value
	value   jsondoc.Value
}

// evalList evaluates the operands of the in operator. Arrays are flattened at any depth.
func (pl *planner) evalList(operands []rql.Value) []jsondoc.Value {
	values := make([]jsondoc.Value, 0, len(operands))
	for _, v := range operands {
		value := pl.evalValue(v)
		if value.Kind() == jsondoc.Array {
			values = slices.Grow(values, value.Len())
		}
		value.Flatten(func(item jsondoc.Value) bool {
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
	if pl.isDeclared(c) {
		pl.reject(c.Pos, "the function "+c.Name+"() cannot be on the right side of the operator", "swap the two sides")
		return jsondoc.Value{}
	}
	switch c.Name {
	case "cmpxchg":
	case "now":
		return pl.evalTimeCall(c, pl.evalNow(c))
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

// evalNow returns the current time, with the offset that c may have.
func (pl *planner) evalNow(c *rql.Call) time.Time {
	if len(c.Args) == 0 {
		return pl.env.Now
	}
	text := pl.evalValue(c.Args[0])
	offset, ok := parseTimeOffset(text.Str())
	if !ok {
		pl.reject(c.Args[0].Position(), fmt.Sprintf("%.40s is not an offset for now()", text.AppendJSON(nil)),
			"write a sign, and then amounts of y, mo, d, h, m and s in this order: '-7d', '+1y6mo'")
		return pl.env.Now
	}
	if offset.amounts[unitMinute] != 0 && strings.HasSuffix(text.Str(), "M") {
		pl.linter.Add(schema.NewHint(schema.AmbiguousName, "now", "", "In an offset of now(), M means minutes. Write mo for months, or m for minutes."))
	}
	instant, ok := offset.apply(pl.env.Now)
	if !ok {
		pl.reject(c.Args[0].Position(), "the offset leads beyond the years 1 to 9999", "")
		return pl.env.Now
	}
	return instant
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
