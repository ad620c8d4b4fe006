package linq

import (
	"slices"
	"strings"
)

// expr is a compiled expression.
type expr struct {
	eval eval
	// set if the expression is only a chain of member names, such as u.Address.City, which allows a
	// fast path
	path *path
}

// compiler compiles a syntax tree to closures, and resolves its names. The first error is sticky.
type compiler struct {
	text          string
	err           *CompileError
	scope         []binding // the names in scope, innermost last
	slotCount     int       // number of variables so far
	dynamic       bool      // the definition calls CreateField, so its entries can have any fields
	decimalFields []string  // the output fields that are cast to decimal
	dividesStored bool      // see DependsOnIntegerDivision
	inReduce      bool      // the text is a reduce, which sees rows instead of documents
}

// binding is the meaning of a name: either a variable, whose value is in run.vars[slot], or a
// virtual object whose members are bindings themselves.
//
// Virtual objects come from a "select new { a, b }" in the middle of a method chain, which C#
// compilers generate for each "let" or "from" clause of a query. They are resolved at compile time,
// and cost nothing at run time.
type binding struct {
	name    string
	slot    int
	members []binding // nil for a variable
}

func (c *compiler) fail(off int, msg, hint string) expr {
	if c.err == nil {
		c.err = &CompileError{Pos: position(c.text, off), Msg: msg, Hint: hint, Source: c.text}
	}
	return expr{eval: func(*run) value { return value{} }}
}

// declare declares a new variable, and returns its slot.
func (c *compiler) declare(name string) int {
	c.slotCount++
	c.scope = append(c.scope, binding{name: name, slot: c.slotCount - 1})
	return c.slotCount - 1
}

func (c *compiler) lookup(name string) (binding, bool) {
	for _, b := range slices.Backward(c.scope) {
		if b.name == name {
			return b, true
		}
	}
	return binding{}, false
}

// lookupNode returns the binding of n, if n is a plain name.
func (c *compiler) lookupNode(n node) (binding, bool) {
	name, ok := n.(*nameNode)
	if !ok {
		return binding{}, false
	}
	return c.lookup(name.name)
}

// expr compiles n.
func (c *compiler) expr(n node) expr {
	switch n := n.(type) {
	case *literalNode:
		v := n.value
		return expr{eval: func(*run) value { return v }}
	case *nameNode, *memberNode:
		return c.member(n)
	case *indexNode:
		return c.index(n)
	case *callNode:
		return c.call(n)
	case *objectNode:
		return c.object(n)
	case *arrayNode:
		return c.array(n)
	case *collectionNode:
		return c.collection(n)
	case *typeTestNode:
		v := c.expr(n.value).eval
		return expr{eval: func(r *run) value { return boolValue(hasType(v(r), n.typ)) }}
	case *asNode:
		return c.as(n)
	case *blockNode:
		return c.expr(methodNode(n.pos, n.queryNode, "First"))
	case *newNode:
		return c.newValue(n)
	case *castNode:
		return c.cast(n)
	case *unaryNode:
		return c.unary(n)
	case *binaryNode:
		return c.binary(n)
	case *conditionalNode:
		test, yes, no := c.expr(n.test).eval, c.branch(n.ifTrue, n.ifFalse), c.branch(n.ifFalse, n.ifTrue)
		return expr{eval: func(r *run) value {
			if test(r).isTrue() {
				return yes(r)
			}
			return no(r)
		}}
	case *switchNode:
		return c.switchExpr(n)
	case *interpolatedNode:
		return c.interpolation(n)
	case *queryNode:
		return c.subquery(n)
	case *lambdaNode:
		return c.fail(n.offset(), "a function is not allowed here", "")
	case *fieldNode:
		return c.fail(n.offset(), "there is no parameter '"+n.name+"'", "omit the name")
	}
	return c.fail(n.offset(), "this expression is not allowed here", "")
}

// branch compiles one branch of a conditional. An integer takes the type of the other branch, if that is
// known to have fractions.
func (c *compiler) branch(n, other node) eval {
	e, typ := c.expr(n).eval, staticType(other)
	if typ < decimalType {
		return e
	}
	return func(r *run) value {
		v := e(r)
		if v.isNumber() && v.typ < decimalType {
			return v.withType(typ)
		}
		return v
	}
}

func (c *compiler) object(n *objectNode) expr {
	names, evals := make([]string, len(n.fields)), make([]eval, len(n.fields))
	for i, f := range n.fields {
		names[i], evals[i] = f.name, c.expr(f.value).eval
	}
	return expr{eval: func(r *run) value {
		return value{kind: object, parts: &parts{names: names, items: evalAll(r, evals)}}
	}}
}

func (c *compiler) array(n *arrayNode) expr {
	evals := make([]eval, len(n.items))
	for i, item := range n.items {
		evals[i] = c.expr(item).eval
	}
	return expr{eval: func(r *run) value { return listValue(evalAll(r, evals)) }}
}

func evalAll(r *run, evals []eval) []value {
	items := make([]value, len(evals))
	for i, e := range evals {
		items[i] = e(r)
	}
	return items
}

// index compiles target[index]. A string selects a field of an object, and an integer selects an
// item of a list or a character of a string. An index that is out of range yields a missing value.
func (c *compiler) index(n *indexNode) expr {
	target, index := c.expr(n.target).eval, c.expr(n.index).eval
	return expr{eval: func(r *run) value {
		v, i := target(r), index(r)
		switch {
		case v.isLookup():
			return r.findGroup(n.offset(), v, i)
		case i.kind == text && v.kind == text, v.isNull(), i.isNull():
			return value{}
		case i.text == "@metadata" && v.parts != nil && v.parts.id != "" && !c.inReduce:
			// v is a document. Return its full metadata, not only the part that the client has
			// stored.
			return metadata(call{run: r, off: n.offset(), args: []value{v}})
		case i.kind == text:
			return lookupField(v, i.text)
		case v.kind == object: // a dictionary whose keys are not strings
			return lookupField(v, formatOrEmpty(i, ""))
		case i.kind != smallDecimal || i.scale != 0:
			return r.fail(n.offset(), "%s cannot be an index", i.kind)
		case v.kind == text:
			return charAt(v.text, i.num)
		case v.kind != list || i.num < 0 || i.num >= int64(v.len()):
			return value{}
		}
		return v.item(int(i.num))
	}}
}

func (c *compiler) switchExpr(n *switchNode) expr {
	v := c.expr(n.value).eval
	type arm struct {
		matches      func(a, b value) bool
		test, result eval
	}
	arms := make([]arm, len(n.arms))
	for i, a := range n.arms {
		arms[i] = arm{matches: comparisons[a.op], result: c.expr(a.result).eval}
		if a.op != "" {
			arms[i].test = c.expr(a.test).eval
		}
	}
	return expr{eval: func(r *run) value {
		subject := v(r)
		for _, a := range arms {
			if a.test == nil || a.matches(subject, a.test(r)) {
				return a.result(r)
			}
		}
		return r.fail(n.offset(), "no switch case matches this value")
	}}
}

func (c *compiler) interpolation(n *interpolatedNode) expr {
	evals := make([]eval, len(n.parts))
	for i, p := range n.parts {
		if p.value != nil {
			evals[i] = c.expr(p.value).eval
		}
	}
	return expr{eval: func(r *run) value {
		var b strings.Builder
		for i, p := range n.parts {
			b.WriteString(p.text)
			if evals[i] != nil {
				b.WriteString(call{run: r, off: n.offset()}.formatPlaceholder(evals[i](r), p.width, p.format))
			}
		}
		return r.newString(n.offset(), b.String())
	}}
}
