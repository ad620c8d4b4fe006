package native

import (
	"strings"
)

type expression func(*Machine) Value

func newConstant(v Value) expression { return func(*Machine) Value { return v } }

// An operand is an expression that may be the target of an assignment.
type operand struct {
	value       expression
	variable    string     // set for a variable
	object, key expression // set for a member
}

func (c *compiler) parenthesized() expression {
	c.expect("(")
	e := c.expression()
	c.expect(")")
	return e
}

// expression parses an assignment expression. The comma operator is not supported.
func (c *compiler) expression() expression {
	left := c.binary(1)
	switch symbol := c.peek().Text; symbol {
	case "=", "+=", "-=", "*=", "/=", "%=":
		c.next()
		return c.newAssignment(left, symbol[:len(symbol)-1], c.expression())
	case "?":
		c.next()
		c.uses(General)
		then := c.expression()
		c.expect(":")
		otherwise := c.expression()
		return func(m *Machine) Value {
			if m.isTruthy(left.value(m)) {
				return then(m)
			}
			return otherwise(m)
		}
	}
	return left.value
}

// newAssignment returns target = value or, with an operator, target = target symbol value.
func (c *compiler) newAssignment(target operand, symbol string, value expression) expression {
	combine := func(_ *Machine, _, b Value) Value { return b }
	if symbol != "" {
		combine = newOperator(symbol)
	}
	return c.newUpdate(target, func(m *Machine, old Value) (stored, result Value) {
		stored = combine(m, old, value(m))
		return stored, stored
	})
}

// newIncrement returns ++ or --.
func (c *compiler) newIncrement(target operand, symbol string, isPrefix bool) expression {
	combine := newOperator(symbol[:1])
	return c.newUpdate(target, func(m *Machine, old Value) (stored, result Value) {
		result = newNumber(old.toNumber())
		if stored = combine(m, result, newNumber(1)); isPrefix {
			result = stored
		}
		return stored, result
	})
}

func (c *compiler) newUpdate(target operand, change func(m *Machine, old Value) (stored, result Value)) expression {
	c.uses(General)
	if target.variable != "" {
		v := c.reference(target.variable, (*variable).isMutable)
		return func(m *Machine) (result Value) {
			m.slots[v.slot], result = change(m, v.load(m))
			return result
		}
	}
	require(target.object != nil)
	return func(m *Machine) Value {
		object := target.object(m)
		name := m.text(target.key(m))
		stored, result := change(m, m.property(object, name))
		m.setProperty(object, name, stored)
		return result
	}
}

func (c *compiler) newDelete(target operand) expression {
	require(c.isPatch && target.object != nil)
	c.otherUses++
	return func(m *Machine) Value {
		object := target.object(m)
		m.editProperty(object, edit{name: m.text(target.key(m)), isDelete: true})
		return newBool(true)
	}
}

// binary parses operators of at least the given precedence.
func (c *compiler) binary(least int) operand {
	left := c.unary()
	for precedence(c.peek().Text) >= least {
		symbol := c.next().Text
		if c.uses(Summation); symbol != "+" {
			c.uses(General)
		}
		left = operand{value: newBinary(symbol, left.value, c.binary(precedence(symbol)+1).value)}
	}
	return left
}

func newBinary(symbol string, left, right expression) expression {
	switch symbol {
	case "&&", "||":
		decisive := symbol == "||"
		return func(m *Machine) Value {
			if v := left(m); m.isTruthy(v) == decisive {
				return v
			}
			return right(m)
		}
	case "??":
		return func(m *Machine) Value {
			if v := left(m); !v.isNullish() {
				return v
			}
			return right(m)
		}
	}
	combine := newOperator(symbol)
	return func(m *Machine) Value { return combine(m, left(m), right(m)) }
}

func (c *compiler) unary() operand {
	var apply func(*Machine, Value) Value
	switch symbol := c.peek().Text; symbol {
	case "!":
		apply = func(m *Machine, v Value) Value { return newBool(!m.isTruthy(v)) }
	case "-":
		apply = func(_ *Machine, v Value) Value { return newNumber(-v.toNumber()) }
	case "+":
		apply = func(_ *Machine, v Value) Value { return newNumber(v.toNumber()) }
	case "typeof":
		apply = (*Machine).typeOf
	case "delete":
		c.next()
		return operand{value: c.newDelete(c.unary())}
	case "++", "--":
		c.next()
		return operand{value: c.newIncrement(c.unary(), symbol, true)}
	default:
		target := c.chain()
		if t := c.peek(); (t.Is("++") || t.Is("--")) && !t.NewLine {
			return operand{value: c.newIncrement(target, c.next().Text, false)}
		}
		return target
	}
	c.next()
	c.uses(General)
	value := c.unary().value
	return operand{value: func(m *Machine) Value { return apply(m, value(m)) }}
}

// chain parses a value with its members and method calls.
func (c *compiler) chain() operand {
	c.recordPath()
	left, canSkip := c.primary(), false
	for {
		isOptional := c.accept("?.")
		if !isOptional && !c.accept(".") && !c.peek().Is("[") {
			break
		}
		object := left.value
		access, key := c.access()
		left = operand{value: func(m *Machine) Value {
			v := object(m)
			if v.Kind == skipped || isOptional && v.isNullish() {
				return Value{Kind: skipped}
			}
			return access(m, v)
		}}
		if canSkip = canSkip || isOptional; key != nil {
			left.object, left.key = object, key
		}
	}
	require(!c.peek().Is("(") && !strings.HasPrefix(c.peek().Text, "`"))
	if !canSkip {
		return left
	}
	whole := left.value
	return operand{value: func(m *Machine) Value {
		if v := whole(m); v.Kind != skipped {
			return v
		}
		return Value{}
	}}
}

// access parses one link of a chain, after any dot. key is nil for a call.
func (c *compiler) access() (_ func(*Machine, Value) Value, key expression) {
	if c.accept("[") {
		c.uses(General)
		key = c.expression()
		c.expect("]")
		return func(m *Machine, v Value) Value { return m.element(v, key(m)) }, key
	}
	name := c.name()
	if c.accept("(") {
		return c.methodCall(name), nil
	}
	if require(!IsInherited(name)); name == "length" {
		c.uses(General)
	}
	return func(m *Machine, v Value) Value { return m.property(v, name) }, newText(name)
}

func (c *compiler) methodCall(name string) func(*Machine, Value) Value {
	if name == "push" {
		return c.pushCall()
	}
	iterate := findIteration(name)
	if iterate == nil {
		return c.builtinCall(name, findMethod)
	}
	if name == "reduce" {
		c.uses(Summation)
	} else if name != "map" {
		c.uses(General)
	}
	callback, initial := c.callback(), newConstant(Value{Kind: uninitialized})
	if name == "reduce" && c.accept(",") {
		initial = c.expression()
	}
	c.accept(",")
	c.expect(")")
	return func(m *Machine, array Value) Value { return iterate(m, array, callback(m), initial(m)) }
}

func (c *compiler) pushCall() func(*Machine, Value) Value {
	c.uses(General)
	arguments := c.expressions(")")
	require(len(arguments) <= argumentsMax)
	return func(m *Machine, array Value) Value {
		var values [argumentsMax]Value
		for i, argument := range arguments {
			values[i] = argument(m)
		}
		return m.pushAll(array, values[:len(arguments)])
	}
}

func (c *compiler) callback() func(*Machine) *function {
	if !c.startsFunction() {
		return c.reference(c.name(), (*variable).isFunction).loadFunction
	}
	f := c.functionExpression()
	return func(*Machine) *function { return f }
}

func (c *compiler) expressions(closing string) (list []expression) {
	c.list(closing, func() { list = append(list, c.expression()) })
	return list
}

func (c *compiler) builtinCall(name string, find func(string, int) builtin) func(*Machine, Value) Value {
	c.uses(General)
	arguments := c.expressions(")")
	call := find(name, len(arguments))
	arguments = append(arguments, newConstant(Value{}), newConstant(Value{}))
	return func(m *Machine, this Value) Value { return call(m, this, arguments[0](m), arguments[1](m)) }
}

func (c *compiler) functionCall(name string) expression {
	callee, arguments := c.reference(name, (*variable).isFunction), c.expressions(")")
	require(len(arguments) <= argumentsMax)
	return func(m *Machine) Value {
		f := callee.loadFunction(m)
		var values [argumentsMax]Value
		for i, argument := range arguments {
			values[i] = argument(m)
		}
		return f.call(m, values[:len(arguments)])
	}
}
