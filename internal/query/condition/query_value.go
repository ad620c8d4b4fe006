package condition

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Constant evaluates a literal or a parameter. The error is an *InvalidError or a *ParameterError.
func Constant(v rql.Value, params jsondoc.Doc) (jsondoc.Value, error) {
	if p, ok := v.(*rql.Param); ok && len(params) > 0 { // The usual case needs no builder.
		if value, ok := params.Root().Field(p.Name); ok {
			return value, nil
		}
	}
	b := builder{scope: Scope{Params: params}}
	value := b.value(v)
	return value, b.err
}

// value evaluates a literal, a parameter, or a call with the same value for all rows.
func (b *builder) value(v rql.Value) jsondoc.Value {
	if rql.IsComputed(v) && !rql.DependsOnRow(v) {
		return b.fold(v)
	}
	switch v := v.(type) {
	case *rql.NullLit:
		return mustParse([]byte("null"))
	case *rql.BoolLit:
		return mustParse(strconv.AppendBool(nil, v.Value))
	case *rql.StringLit:
		return stringValue(v.Text)
	case *rql.NumberLit:
		return b.numberValue(v)
	case *rql.Param:
		return b.parameter(v)
	case *rql.Call:
		if b.scope.Evaluate != nil && !rql.DependsOnRow(v) {
			return b.scope.Evaluate(v)
		}
	}
	b.reject(v.Position(), rql.FormatValue(v)+" is not allowed here", "write a string, a number, true, false, null or a parameter")
	return jsondoc.Value{}
}

func (b *builder) parameter(p *rql.Param) jsondoc.Value {
	v, ok := b.scope.Params.Root().Field(p.Name)
	if !ok {
		b.fail(&ParameterError{p.Pos, p.Name, "has no value"})
	}
	return v
}

func (b *builder) numberValue(n *rql.NumberLit) jsondoc.Value {
	if _, ok := n.Float64(); !ok {
		b.reject(n.Pos, "the number "+n.Text+" is out of range", "the largest number is 1.7e308")
		return jsondoc.Value{}
	}
	// RQL allows forms that JSON does not: 007, 500_000.
	digits, isNegative := strings.CutPrefix(strings.ReplaceAll(n.Text, "_", ""), "-")
	for len(digits) > 1 && digits[0] == '0' && digits[1]-'0' <= 9 {
		digits = digits[1:]
	}
	if isNegative {
		digits = "-" + digits
	}
	return mustParse([]byte(digits))
}

// SearchText returns the text that the RQL functions search(…) and fuzzy(…) look for when their
// argument is v. A string, number or boolean gives its text, and an array gives the texts of its
// items, separated by spaces. Null and objects give no text.
func SearchText(v jsondoc.Value) string {
	var texts []string
	for _, item := range appendFlattened(nil, v) {
		switch item.Kind() {
		case jsondoc.String:
			texts = append(texts, item.Str())
		case jsondoc.Number, jsondoc.Bool:
			texts = append(texts, string(item.Raw()))
		default: // null and objects have no text
		}
	}
	return strings.Join(texts, " ")
}

// number evaluates v as a number from low to high, and records an error otherwise. The message
// refers to v by the given description, for example "the distance".
func (b *builder) number(v rql.Value, low, high float64, what string) float64 {
	f, ok := b.value(v).Float64()
	if b.err == nil && (!ok || f < low || f > high) {
		b.reject(v.Position(), fmt.Sprintf("%s must be a number from %v to %v, not %s", what, low, high, rql.FormatValue(v)), "")
	}
	return f
}

func stringValue(s string) jsondoc.Value { return mustParse(jsondoc.AppendString(nil, s)) }

// mustParse parses JSON text that this package generated.
func mustParse(text []byte) jsondoc.Value {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		panic("BUG: condition: " + err.Error())
	}
	return doc.Root()
}
