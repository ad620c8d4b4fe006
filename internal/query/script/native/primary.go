package native

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// primary parses a literal, a name, the call of a function, or an expression in parentheses.
func (c *compiler) primary() operand {
	switch t := c.peek(); {
	case t.Kind == javascript.Name:
		return c.identifier(c.name())
	case t.Kind == javascript.Number:
		f, err := strconv.ParseFloat(c.next().Text, 64)
		require(err == nil && strings.Trim(t.Text, "0123456789.eE+-") == "")
		return operand{value: newConstant(newNumber(f))}
	case t.Kind == javascript.String:
		return operand{value: newText(c.stringLiteral())}
	case t.Kind == javascript.Template:
		return operand{value: c.template()}
	case c.accept("["):
		c.uses(General)
		return operand{value: newLiteral(Array, nil, c.expressions("]"))}
	case c.accept("{"):
		return operand{value: c.objectLiteral()}
	}
	return operand{value: c.parenthesized()}
}

func (c *compiler) identifier(name string) operand {
	switch {
	case name == "true", name == "false":
		return operand{value: newConstant(newBool(name == "true"))}
	case name == "null":
		return operand{value: newConstant(Value{Kind: Null})}
	case name == "undefined":
		c.requireGlobal(name)
		return operand{value: newConstant(Value{})}
	case name == "this":
		require(c.hasThis)
		c.otherUses++
		return operand{value: func(m *Machine) Value { return m.this }}
	case name == "arguments":
		return operand{value: c.argument()}
	case name == "Math", name == "Array", name == "id" && c.peek().Is("("):
		return operand{value: c.globalCall(name)}
	case c.accept("("):
		return operand{value: c.functionCall(name)}
	}
	if slices.Contains(c.params, strings.TrimPrefix(name, "$")) && name[0] == '$' {
		return operand{value: c.parameter(name)}
	}
	v := c.reference(name, (*variable).isValue)
	return operand{value: v.load, variable: name}
}

// argument parses the rest of arguments[n].
func (c *compiler) argument() expression {
	c.expect("[")
	i, err := strconv.Atoi(c.next().Text)
	c.expect("]")
	require(c.hasThis && err == nil)
	return func(m *Machine) Value {
		require(i < len(m.arguments))
		return m.arguments[i]
	}
}

func (c *compiler) globalCall(name string) expression {
	c.requireGlobal(name)
	if c.accept(".") || c.accept("?.") {
		name += "." + c.name()
	}
	c.expect("(")
	call := c.builtinCall(name, findGlobal)
	return func(m *Machine) Value { return call(m, Value{}) }
}

func newText(s string) expression { return func(m *Machine) Value { return m.newString(s) } }

func (c *compiler) stringLiteral() string {
	text := c.next().Text
	require(!strings.Contains(text, `\`))
	return text[1 : len(text)-1]
}

func (c *compiler) template() expression {
	c.uses(General)
	for result := newText(""); ; {
		t := c.next()
		require(t.Kind == javascript.Template && len(t.Text) > 1 && !strings.Contains(t.Text, `\`))
		if t.EndsValue {
			return newBinary("+", result, newText(t.Text[1:len(t.Text)-1]))
		}
		result = newBinary("+", result, newText(strings.TrimSuffix(t.Text[1:], "${")))
		result = newBinary("+", result, c.expression())
	}
}

func (c *compiler) objectLiteral() expression {
	var names []string
	var values []expression
	if c.objects++; c.objects > 1 {
		c.uses(General)
	}
	c.list("}", func() {
		var name string
		if c.peek().Kind == javascript.String {
			name = c.stringLiteral()
		} else {
			name = c.name()
		}
		require(isPlainKey(name) && !slices.Contains(names, name))
		if names = append(names, name); c.accept(":") {
			values = append(values, c.expression())
		} else {
			values = append(values, c.reference(name, (*variable).isValue).load)
		}
	})
	return newLiteral(Object, names, values)
}

func newLiteral(kind Kind, names []string, values []expression) expression {
	return func(m *Machine) Value {
		result := m.newList(kind, names)
		for _, value := range values {
			m.Push(result, value(m))
		}
		return result
	}
}
