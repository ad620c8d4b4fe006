package native

import (
	"math"
	"strings"
)

// An operator computes a value from two others.
type operator func(m *Machine, a, b Value) Value

// precedence returns how tightly a binary operator binds, or 0 if it is not supported.
func precedence(symbol string) int {
	switch symbol {
	case "??", "||":
		return 1
	case "&&":
		return 2
	case "==", "!=", "===", "!==":
		return 3
	case "<", "<=", ">", ">=":
		return 4
	case "+", "-":
		return 5
	case "*", "/", "%":
		return 6
	}
	return 0
}

// newOperator returns a binary operator that evaluates both of its operands.
func newOperator(symbol string) operator {
	switch symbol {
	case "+":
		return (*Machine).add
	case "-":
		return func(_ *Machine, a, b Value) Value { return newNumber(a.toNumber() - b.toNumber()) }
	case "*":
		return func(_ *Machine, a, b Value) Value { return newNumber(a.toNumber() * b.toNumber()) }
	case "/":
		return func(_ *Machine, a, b Value) Value { return newNumber(a.toNumber() / b.toNumber()) }
	case "%":
		return func(_ *Machine, a, b Value) Value { return newNumber(math.Mod(a.toNumber(), b.toNumber())) }
	case "===", "!==":
		return func(m *Machine, a, b Value) Value { return newBool(m.isSame(a, b) == (symbol[0] == '=')) }
	case "==", "!=":
		return func(m *Machine, a, b Value) Value { return newBool(m.isLooselyEqual(a, b) == (symbol[0] == '=')) }
	}
	wantsLess, acceptsEqual := symbol[0] == '<', len(symbol) > 1
	return func(m *Machine, a, b Value) Value {
		x, y := m.toComparable(a, b)
		return newBool(x < y && wantsLess || x > y && !wantsLess || x == y && acceptsEqual)
	}
}

func (m *Machine) add(a, b Value) Value {
	if a.Kind != String && b.Kind != String {
		return newNumber(a.toNumber() + b.toNumber())
	}
	x, y := m.toString(a), m.toString(b)
	m.use(len(x) + len(y))
	return m.newString(x + y)
}

// toComparable returns two numbers that have the order of a and b.
func (m *Machine) toComparable(a, b Value) (x, y float64) {
	switch {
	case a.Kind == String && b.Kind == String:
		return float64(strings.Compare(m.ascii(a), m.ascii(b))), 0
	case a.Kind == Undefined && b.Kind == String:
		return math.NaN(), 0
	}
	return a.toNumber(), b.toNumber()
}

func (m *Machine) isSame(a, b Value) bool {
	switch {
	case a.Kind != b.Kind:
		return false
	case a.Kind == String:
		return m.text(a) == m.text(b)
	}
	require(a.Kind <= Number)
	return a.number == b.number
}

func (m *Machine) isLooselyEqual(a, b Value) bool {
	switch {
	case a.isNullish() || b.isNullish():
		return a.isNullish() && b.isNullish()
	case a.Kind == b.Kind:
		return m.isSame(a, b)
	}
	return a.toNumber() == b.toNumber()
}

func (m *Machine) isTruthy(v Value) bool {
	if v.Kind == String {
		return m.text(v) != ""
	}
	return v.Kind > String || v.number > 0 || v.number < 0
}

func (v Value) toNumber() float64 {
	if v.Kind == Undefined {
		return math.NaN()
	}
	require(v.Kind <= Number)
	return v.number
}

func (m *Machine) toString(v Value) string {
	switch {
	case v.Kind == Undefined:
		return "undefined"
	case v.Kind <= Number:
		require(!math.IsNaN(v.number) && !math.IsInf(v.number, 0))
		return string(m.appendValue(nil, v, 0))
	}
	return m.text(v)
}

func (m *Machine) typeOf(v Value) Value {
	return m.newString([...]string{"undefined", "object", "boolean", "number", "string", "object", "object"}[v.Kind])
}
