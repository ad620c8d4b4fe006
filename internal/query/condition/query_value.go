package condition

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// value evaluates a literal or a parameter.
func (b *builder) value(v rql.Value) jsondoc.Value {
	switch v := v.(type) {
	case *rql.NullLit:
		return jsondoc.Value{}
	case *rql.BoolLit:
		return mustParse(strconv.AppendBool(nil, v.Value))
	case *rql.StringLit:
		return stringValue(v.Text)
	case *rql.NumberLit:
		return b.numberValue(v)
	case *rql.Param:
		return b.parameter(v)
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
	if i, ok := n.Int64(); ok {
		return mustParse(strconv.AppendInt(nil, i, 10))
	}
	f, ok := n.Float64()
	if !ok {
		b.reject(n.Pos, "the number "+n.Text+" is out of range", "the largest number is 1.7e308")
		return jsondoc.Value{}
	}
	return mustParse(strconv.AppendFloat(nil, f, 'g', -1, 64))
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
