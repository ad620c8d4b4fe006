package linq

import "math"

// comparisons holds the comparison operators. Null equals only null, and is neither less nor
// greater than anything.
var comparisons = map[string]func(a, b value) bool{
	"==": equal,
	"!=": func(a, b value) bool { return !equal(a, b) },
	"<":  func(a, b value) bool { order, ok := compare(a, b); return ok && order < 0 },
	"<=": func(a, b value) bool { order, ok := compare(a, b); return ok && order <= 0 },
	">":  func(a, b value) bool { order, ok := compare(a, b); return ok && order > 0 },
	">=": func(a, b value) bool { order, ok := compare(a, b); return ok && order >= 0 },
}

func (c *compiler) unary(n *unaryNode) expr {
	v := c.expr(n.value)
	off := n.offset()
	switch n.op {
	case "!":
		return expr{eval: func(r *run) value { return boolValue(!v.eval(r).isTrue()) }}
	case "~":
		return expr{eval: func(r *run) value { return r.bitwiseOp(off, "^", v.eval(r), intValue(-1)) }}
	case "+":
		return expr{eval: v.eval}
	}
	return expr{eval: func(r *run) value {
		x := v.eval(r)
		switch s, isSpan := toTimeSpan(x); {
		case x.isNull():
			return x
		case isSpan:
			return value{kind: timeSpan, num: -s.num}
		case !x.promoted().isNumber():
			return r.fail(off, "cannot negate %s", x.kind)
		}
		return negate(x.promoted())
	}}
}

func (c *compiler) binary(n *binaryNode) expr {
	if n.op == "+" {
		n = &binaryNode{n.pos, n.op, separatorAsString(n.left), separatorAsString(n.right)}
	}
	c.dividesStored = c.dividesStored || n.op == "/" && staticType(n) == storedInteger
	a, b, off := c.expr(n.left).eval, c.expr(n.right).eval, n.offset()
	switch n.op {
	case "&&":
		return expr{eval: func(r *run) value { return boolValue(a(r).isTrue() && b(r).isTrue()) }}
	case "||":
		return expr{eval: func(r *run) value { return boolValue(a(r).isTrue() || b(r).isTrue()) }}
	case "??":
		return expr{eval: func(r *run) value {
			if v := a(r); !v.isNull() {
				return v
			}
			return b(r)
		}}
	}
	if compare, ok := comparisons[n.op]; ok {
		return expr{eval: func(r *run) value { return boolValue(compare(a(r), b(r))) }}
	}
	return expr{eval: c.arithmetic(n.op, a, b, off)}
}

// arithmetic compiles the operators + - * / % and & | ^.
func (c *compiler) arithmetic(op string, a, b eval, off int) eval {
	switch op {
	case "+":
		return func(r *run) value { return r.plus(off, a(r), b(r)) }
	case "-":
		return func(r *run) value { return r.minus(off, a(r), b(r)) }
	case "*":
		return func(r *run) value { return r.mul(off, a(r), b(r)) }
	case "&", "|", "^", "<<", ">>":
		return func(r *run) value { return r.bitwiseOp(off, op, a(r), b(r)) }
	case "%":
		return func(r *run) value { return r.checkedDivide(off, a(r), b(r), remainder) }
	}
	return func(r *run) value { return r.div(off, a(r), b(r)) }
}

// bitwiseOp returns a & b, a | b or a ^ b, for booleans, integers, and the flag enums that some
// functions take.
func (r *run) bitwiseOp(off int, op string, a, b value) value {
	a, b = a.promoted(), b.promoted()
	switch {
	case a.kind == boolean && b.kind == boolean:
		return boolValue(bitwise(op, a.num, b.num) == 1)
	case op == "|" && (a.kind == text || b.kind == text):
		// Flags such as StringSplitOptions are strings, and are combined into a list.
		return listValue([]value{a, b})
	case a.isNumber() && (a.kind != smallDecimal || a.scale != 0) || b.isNumber() && (b.kind != smallDecimal || b.scale != 0):
		return r.fail(off, "bitwise operators require integers")
	}
	return r.calculate(off, a, b, func(a, b value) value { return intValue(bitwise(op, a.num, b.num)) })
}

func bitwise(op string, a, b int64) int64 {
	switch op {
	case "&":
		return a & b
	case "|":
		return a | b
	case "<<":
		return a << (b & 63)
	case ">>":
		return a >> (b & 63)
	}
	return a ^ b
}

// calculate returns fn(a, b) for two numbers. Null propagates, as in C#.
func (r *run) calculate(off int, a, b value, fn func(a, b value) value) value {
	switch {
	case a.isNull():
		return bareNull(a)
	case b.isNull():
		return bareNull(b)
	case a.hasCode() || b.hasCode():
		return r.calculate(off, a.promoted(), b.promoted(), fn)
	case !a.isNumber() || !b.isNumber():
		return r.fail(off, "cannot do arithmetic on %s and %s", a.kind, b.kind)
	}
	return r.checkFinite(off, fn(a, b))
}

// bareNull returns a null or missing value of v's kind, and drops everything else, such as
// value.json, which may point into a document.
func bareNull(v value) value { return value{kind: v.kind} }

// checkFinite returns v, or fails if v is NaN or infinite, which JSON cannot represent.
func (r *run) checkFinite(off int, v value) value {
	if v.kind == double {
		if f := v.float(); math.IsInf(f, 0) || math.IsNaN(f) {
			return r.fail(off, "the result is not a number")
		}
	}
	return v
}

// checkedDivide is like calculate, but fails if b is zero. A null or missing divisor also fails,
// because it indicates a mistake in the definition that the user should see.
func (r *run) checkedDivide(off int, a, b value, fn func(a, b value) value) value {
	if b.isNull() || b.isNumber() && b.float() == 0 || b.hasCode() && b.num == 0 {
		return r.fail(off, "division by zero")
	}
	return r.calculate(off, a, b, fn)
}

// plus adds numbers, concatenates strings, and adds time spans to dates.
func (r *run) plus(off int, a, b value) value {
	if a.isNumber() && b.isNumber() {
		return r.checkFinite(off, add(a, b))
	}
	if v, ok := r.addTimes(off, a, b); ok {
		return v
	}
	if (a.kind == text || b.kind == text) && (!a.promoted().isNumber() || !b.promoted().isNumber()) {
		x, y := formatOrEmpty(a, ""), formatOrEmpty(b, "")
		if !r.reserveStringBytes(off, len(x)+len(y)) {
			return value{}
		}
		return textValue(x + y)
	}
	return r.calculate(off, a, b, add)
}

// minus subtracts numbers, dates and time spans.
func (r *run) minus(off int, a, b value) value {
	if (!a.isNumber() || !b.isNumber()) && !a.isNull() {
		if v, ok := r.subtractTimes(off, a, b); ok {
			return v
		}
	}
	return r.calculate(off, a, b, func(a, b value) value { return add(a, negate(b)) })
}
