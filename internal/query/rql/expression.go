package rql

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// precedence tells how tightly an arithmetic operator binds.
type precedence uint8

const (
	additive precedence = iota
	multiplicative
	negation
	notOperator
)

func binaryPrecedence(sign string) precedence {
	switch sign {
	case "+", "-":
		return additive
	case "*", "/", "%":
		return multiplicative
	}
	return notOperator
}

func (c *Call) precedence() precedence {
	if c.Name == "-" && len(c.Args) == 1 {
		return negation
	}
	return binaryPrecedence(c.Name)
}

var durationUnits = []string{"ms", "s", "min", "h", "d", "mo", "q", "y"}

// operatorSign returns the operator at the current token, which follows an operand, or "". The sign of a
// number is a subtraction there.
func (p *parser) operatorSign() string {
	if k := p.tok.kind; k == tokenOperator || k == tokenStar || k == tokenNumber && p.tok.text[0] == '-' {
		return p.tok.text[:1]
	}
	return ""
}

// operators parses the operators that follow left and bind at least as tightly as lowest, by
// precedence climbing.
func (p *parser) operators(left Value, lowest precedence) Value {
	depth := p.depth
	for sign := p.operatorSign(); sign != "" && binaryPrecedence(sign) >= lowest && p.enter(); sign = p.operatorSign() {
		p.checkUnquotedDate(left)
		p.skipSign()
		left = quotedAsString(left)
		var right Value
		if binaryPrecedence(sign) == additive && p.startsDuration() {
			right = p.duration()
		} else {
			right = p.operators(p.unary(valueOperand), binaryPrecedence(sign)+1)
			p.checkNumeric(left)
			p.checkNumeric(right)
		}
		left = &Call{Pos: left.Position(), Name: sign, Args: []Value{left, right}}
	}
	p.depth = depth
	return left
}

// skipSign consumes the result of operatorSign.
func (p *parser) skipSign() {
	if p.tok.kind != tokenNumber {
		p.next()
		return
	}
	p.tok.text = p.tok.text[1:]
	p.tok.pos.Off++
	p.tok.pos.Col++
}

var leadingDate = regexp.MustCompile(`^\d{4}-[01]\d-[0-3]\d`)

// checkUnquotedDate rejects text such as 2024-03-01, which would be a subtraction.
func (p *parser) checkUnquotedDate(left Value) {
	if n, ok := left.(*NumberLit); ok && len(n.Text) == len("2024") {
		if text := leadingDate.FindString(p.lex.text[n.Off:]); text != "" {
			p.fail(n.Pos, "a date must be in quotes", "write '"+text+"'")
		}
	}
}

func (p *parser) checkNumeric(v Value) {
	if s, ok := v.(*StringLit); ok {
		p.fail(s.Pos, "a string cannot be used in arithmetic",
			"join strings with concat(), add time as in now() - 7d, or write a field with its alias: o.'Unit Price'")
	}
	if c, ok := v.(*Case); ok && c.IsCondition {
		p.fail(c.Pos, "a condition is not a number", "write case when Total > 100 then 1 else 0 end")
	}
	if c, ok := v.(*Call); ok && c.returnsTime() {
		p.fail(c.Pos, "a time is not a number", "add a duration, as in now() - 7d, or subtract times with date_diff()")
	}
}

// quotedAsString turns a lone quoted name into a string, which it is inside of an expression.
func quotedAsString(v Value) Value {
	if p, ok := v.(*Path); ok && len(p.Segments) == 1 && p.Segments[0].Quoted && p.Segments[0].subscript() == "" {
		return &StringLit{p.Pos, p.Segments[0].Name}
	}
	return v
}

// startsDuration reports whether the current token is a number that a word follows without a space.
func (p *parser) startsDuration() bool {
	return p.tok.kind == tokenNumber && isIdentStart(p.lex.peekByte(0))
}

func (p *parser) duration() Value {
	d := &DurationLit{Pos: p.tok.pos}
	amount, ok := (&NumberLit{Text: p.tok.text}).Int64()
	letters := strings.IndexFunc(p.lex.text[p.tok.end:], func(c rune) bool { return c >= utf8.RuneSelf || !isIdentStart(byte(c)) })
	if letters < 0 {
		letters = len(p.lex.text) - p.tok.end
	}
	d.Amount, d.Unit = amount, unicode15.ToLower(p.lex.text[p.tok.end:][:letters])
	if !ok || amount < -durationAmountMax || amount > durationAmountMax || !slices.Contains(durationUnits, d.Unit) {
		p.fail(d.Pos, "invalid duration", "write an integer and one of the units "+strings.Join(durationUnits, ", "))
	}
	p.lex.skip(letters)
	p.tok.end += letters
	p.next()
	if binaryPrecedence(p.operatorSign()) == multiplicative {
		p.fail(p.tok.pos, "a duration can only be added or subtracted", "")
	}
	return d
}

// unary parses an operand of the binary operators.
func (p *parser) unary(kind operandKind) Value {
	pos := p.tok.pos
	switch {
	case p.tok.kind == tokenOpenParen:
		return asValue(pos, p.parenthesized())
	case p.tok.kind == tokenOperator && p.tok.text == "-" && p.enter():
		defer p.leave()
		p.next()
		operand := p.unary(valueOperand)
		p.checkNumeric(operand)
		return &Call{Pos: pos, Name: "-", Args: []Value{operand}}
	case p.isWord("case") && new(p.peek()).isWord("when") && p.enter():
		defer p.leave()
		return p.caseExpression()
	case p.tok.kind == tokenString && p.tok.text == "" && p.peekIs(tokenCloseParen):
		kind = valueOperand // No field has the empty name.
	}
	return p.value(kind, &valueFunctions)
}

func (p *parser) caseExpression() *Case {
	c := &Case{Pos: p.tok.pos}
	p.next()
	for p.acceptWord("when") {
		when := p.condition()
		p.expectWord("then")
		c.Branches = append(c.Branches, Branch{When: when, Then: p.valueOrCondition(valueOperand)})
	}
	if p.acceptWord("else") {
		c.Else = p.valueOrCondition(valueOperand)
	}
	p.expectWord("end")
	return c
}

// bareValue is an expression in parentheses that the parser has entered as a condition. It is never
// part of a tree.
type bareValue struct{ Value }

func (*bareValue) condition() {}

// parenthesized parses a condition or a *bareValue in parentheses.
func (p *parser) parenthesized() Condition {
	p.openParen()
	p.parenthesizedOff = p.tok.pos.Off
	c := p.condition()
	p.closeParen()
	return c
}

// asValue returns c, which begins at pos, as an operand.
func asValue(pos Pos, c Condition) Value {
	if bare, ok := c.(*bareValue); ok {
		return bare.Value
	}
	return &Case{Pos: pos, Branches: []Branch{{c, &BoolLit{pos, true}}}, Else: &BoolLit{pos, false}, IsCondition: true}
}

// continuesOperand reports whether the current token is an arithmetic operator or begins a comparison.
func (p *parser) continuesOperand() bool {
	return p.allowsExpressions() && (p.operatorSign() != "" || p.tok.kind == tokenCompare ||
		slices.ContainsFunc([]string{"between", "in", "all", "is", "like", "not"}, p.isWord))
}

// valueOrCondition parses an expression, or a condition whose value is true or false.
func (p *parser) valueOrCondition(kind operandKind) Value {
	if !p.allowsExpressions() {
		return p.operand(kind)
	}
	pos := p.tok.pos
	var first Condition
	if p.findDeclaration(p.tok.text) == nil {
		first, _ = p.boolFunction()
	}
	if first == nil {
		v := p.operand(kind)
		switch c, _ := v.(*Case); {
		case p.continuesOperand():
			first = p.relation(pos, v)
		case c != nil && c.IsCondition:
			first = c.Branches[0].When
		default:
			return v
		}
	}
	return asValue(pos, p.disjunction(pos, p.conjunction(pos, first)))
}

// fieldOrExpression parses a key or the argument of an aggregate, where true, false and null are names.
func (p *parser) fieldOrExpression() Value {
	if !p.allowsExpressions() || p.isReserved() || p.isWord("true") || p.isWord("false") || p.isWord("null") {
		return p.path()
	}
	return p.valueOrCondition(fieldOperand)
}

// expressionList parses any number of arguments.
func (p *parser) expressionList() (list []Value) {
	for more := p.tok.kind != tokenCloseParen; more; more = p.accept(tokenComma) {
		list = append(list, p.valueOrCondition(valueOperand))
	}
	return list
}
