package native

import (
	"slices"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// A completion says how a statement has ended.
type completion uint8

const (
	proceeds completion = iota
	continues
	breaks
	returns // with Machine.returned
)

type statement func(*Machine) completion

func newJump(to completion) statement { return func(*Machine) completion { return to } }

func newReturn(value expression) statement {
	return func(m *Machine) completion {
		m.returned = value(m)
		return returns
	}
}

func newSequence(list []statement) statement {
	if len(list) == 1 {
		return list[0]
	}
	return func(m *Machine) completion {
		for _, s := range list {
			if end := s(m); end != proceeds {
				return end
			}
		}
		return proceeds
	}
}

// statements parses the rest of a block.
func (c *compiler) statements() statement {
	var list []statement
	for !c.accept("}") {
		list = append(list, c.statement())
	}
	return newSequence(list)
}

func (c *compiler) isAtStatementEnd() bool {
	return c.peek().Is(";") || c.peek().Is("}") || c.peek().NewLine
}

func (c *compiler) statement() (s statement) {
	if c.peek().Text != "return" {
		c.uses(General)
	}
	switch {
	case c.accept("{"):
		return c.scoped(c.statements)
	case c.accept("if"):
		return c.ifStatement()
	case c.accept("for"):
		return c.scoped(c.forStatement)
	case c.accept("while"):
		return c.loop(c.parenthesized(), newConstant(Value{}))
	case c.accept("function"):
		v := c.declare("function", c.name())
		v.function = c.function(false)
		return newJump(proceeds)
	case c.accept("break"):
		s = newJump(breaks)
	case c.accept("continue"):
		s = newJump(continues)
	case !c.accept("return"):
		s = c.simpleStatement()
	case c.isAtStatementEnd():
		s = newReturn(newConstant(Value{}))
	default:
		s = newReturn(c.expression())
	}
	require(c.isAtStatementEnd())
	c.accept(";")
	return s
}

// scoped calls parse in a new scope.
func (c *compiler) scoped(parse func() statement) statement {
	s := c.openScope()
	body := parse()
	c.closeScope()
	return func(m *Machine) completion {
		s.enter(m)
		return body(m)
	}
}

func (c *compiler) startsDeclaration() bool {
	text := c.peek().Text
	return text == "var" || text == "let" || text == "const"
}

// simpleStatement parses a declaration, an expression, or nothing before a semicolon.
func (c *compiler) simpleStatement() statement {
	if c.peek().Is(";") {
		return newJump(proceeds)
	}
	if c.startsDeclaration() {
		keyword := c.next().Text
		list := []statement{c.declaration(keyword)}
		for c.accept(",") {
			list = append(list, c.declaration(keyword))
		}
		return newSequence(list)
	}
	value := c.expression()
	return func(m *Machine) completion {
		value(m)
		return proceeds
	}
}

func (c *compiler) declaration(keyword string) statement {
	v, value := c.declare(keyword, c.name()), newConstant(Value{})
	switch hasValue := c.accept("="); {
	case hasValue && keyword == "const" && c.startsFunction():
		v.function = c.functionExpression()
		// Anything else, even in the next line, might continue the expression.
		require(c.peek().Is(";") || c.peek().Is(",") || c.peek().Kind == javascript.Name)
	case hasValue:
		if keyword == "const" && c.peek().Text == "this" && c.peekAt(1).Is(";") {
			v.isThis = true
			c.otherUses--
		}
		value = c.expression()
	case keyword == "var":
		return newJump(proceeds)
	}
	return func(m *Machine) completion {
		m.slots[v.slot] = value(m)
		return proceeds
	}
}

func (c *compiler) ifStatement() statement {
	condition := c.parenthesized()
	then, otherwise := c.statement(), newJump(proceeds)
	if c.accept("else") {
		otherwise = c.statement()
	}
	return func(m *Machine) completion {
		if m.isTruthy(condition(m)) {
			return then(m)
		}
		return otherwise(m)
	}
}

func (c *compiler) forStatement() statement {
	c.expect("(")
	if c.startsDeclaration() && c.peekAt(2).Text == "of" {
		return c.forOf(c.next().Text)
	}
	start := c.simpleStatement()
	c.expect(";")
	// A function declared here would see the variables of the first iteration.
	require(!slices.ContainsFunc(c.scope.variables, (*variable).isFunction))
	condition := c.expression()
	c.expect(";")
	update := c.expression()
	c.expect(")")
	return newSequence([]statement{start, c.loop(condition, update)})
}

func (c *compiler) forOf(keyword string) statement {
	item := c.declare(keyword, c.name())
	c.expect("of")
	items := c.expression()
	c.expect(")")
	array, position := c.newSlot(), c.newSlot()
	start := func(m *Machine) completion {
		m.slots[array], m.slots[position] = items(m), newNumber(0)
		return proceeds
	}
	advance := func(m *Machine) Value {
		i := int(m.slots[position].number)
		if i >= m.Len(m.slots[array]) {
			return newBool(false)
		}
		m.slots[item.slot] = m.At(m.slots[array], i)
		m.slots[position].number++
		return newBool(true)
	}
	return newSequence([]statement{start, c.loop(advance, newConstant(Value{}))})
}

// loop parses the body of a loop.
func (c *compiler) loop(condition, update expression) statement {
	body := c.statement()
	return func(m *Machine) completion {
		for ; m.isTruthy(condition(m)); update(m) {
			m.step(1)
			if end := body(m); end == returns {
				return returns
			} else if end == breaks {
				break
			}
		}
		return proceeds
	}
}
