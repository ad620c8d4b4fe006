package linq

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// parseExact implements DateTime.ParseExact, which parses its first argument with the layout, or
// with one of the layouts, in its second.
func parseExact(c call) value {
	if c.this().isNull() {
		return value{}
	}
	for _, layout := range flattenStrings(c.args[1:2]) {
		if f, ok := dotnet.ParseDate(c.textArg(0), layout); ok {
			n := f.Components
			iso := fmt.Sprintf("%04d-%02d-%02dT%02d:%02d:%02d.%07d", n[0], n[1], n[2], n[3], n[4], n[5], f.Ticks)
			if v, ok := parseDate(iso + f.Zone); ok {
				return v
			}
		}
	}
	return c.fail(c.off, "%.40q is not a date of the form %s", c.textArg(0), c.textArg(1))
}

// staticParseCall compiles int.Parse and similar calls. Types other than numbers are read only in
// notations that are the same in all cultures.
func (c *compiler) staticParseCall(n *callNode, class string) expr {
	if len(n.args) == 0 {
		return c.fail(n.offset(), class+".Parse needs a string", "")
	}
	parse := builtin{"vVV", call.this}
	if zeroValue(class).isNumber() {
		parse.impl = func(c call) value { return c.parseStyledNumber(class) }
	}
	return c.convert(n.offset(), class, c.builtinCall(withCultureNames(n), class+".Parse", parse, nil))
}

// withCultureNames returns n with arguments such as new CultureInfo(name) replaced by the name.
// Other calls do not compile with such an argument, so that none of them can ignore a culture.
func withCultureNames(n *callNode) *callNode {
	args := slices.Clone(n.args)
	for i, arg := range args {
		switch arg := skipCasts(arg).(type) {
		case *newNode:
			if arg.typ == "CultureInfo" {
				args[i] = arg.args[0]
			}
		case *callNode:
			m, ok := arg.callee.(*memberNode)
			if ok && len(arg.args) > 0 && (m.name == "GetCultureInfo" || m.name == "CreateSpecificCulture") {
				args[i] = arg.args[0]
			}
		case *memberNode:
			if i > 0 && arg.name == "NumberFormat" {
				args[i] = withCultureNames(&callNode{args: []node{arg.target}}).args[0]
			}
		}
	}
	return &callNode{n.pos, n.callee, n.typ, args}
}

// parseStyledNumber parses the first argument for the numeric type typ. The other arguments are
// NumberStyles and the name of a culture. It returns a string that it cannot parse unchanged if
// there are no such arguments, and leaves the error to the conversion that follows.
func (c call) parseStyledNumber(typ string) value {
	if c.this().kind != text {
		return c.this()
	}
	s, style, culture := c.this().text, dotnet.DefaultStyle(typ), ""
	for _, arg := range c.args[1:] {
		if arg.isNumber() {
			style = dotnet.NumberStyle(arg.int())
		} else {
			culture = arg.text
		}
	}
	digits, err := dotnet.NormalizeNumber(s, typ, style, culture)
	switch {
	case err == nil:
		return textValue(digits)
	case len(c.args) == 1:
		return textValue(s)
	}
	return c.fail(c.off, "%v", err)
}

// convertToNumber implements Convert.ToInt32 and similar functions, whose second argument is a base
// or the name of a culture.
func (c call) convertToNumber(typ string, convert conversion) value {
	switch v := c.this(); {
	case !v.isNull() && c.arg(1).isNumber():
		digits, err := dotnet.NormalizeInteger(c.textArg(0), typ, c.arg(1).int())
		if err != nil {
			return c.fail(c.off, "%v", err)
		}
		c.args[0] = textValue(digits)
	case !v.hasCode():
		c.args[0] = c.parseStyledNumber(typ)
	}
	return c.convert(convert, "number")
}

// convertToString implements Convert.ToString, whose second argument may be a base.
func convertToString(c call) value {
	if c.this().isNull() || !c.arg(1).isNumber() {
		return c.convert(toText, "string")
	}
	s, err := dotnet.FormatInteger(c.number(0).int(), c.arg(1).int())
	if err != nil {
		return c.fail(c.off, "%v", err)
	}
	return textValue(s)
}

// convertToBoolean implements Convert.ToBoolean, which also takes numbers, unlike a cast.
func convertToBoolean(c call) value {
	if c.this().isNumber() {
		return boolValue(c.this().float() != 0)
	}
	return c.convert(toBool, "boolean")
}
