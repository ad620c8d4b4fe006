package rql

import (
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// declaration parses "declare function name(a, b) { … }" or "declare timeseries name(a) { from …
// }".
func (p *parser) declaration() Declaration {
	d := Declaration{Pos: p.tok.pos}
	p.next()
	isTimeSeries := p.isWord("timeseries")
	if !isTimeSeries && !p.isWord("function") {
		p.failExpectedWithHint("'function' or 'timeseries'", didYouMean(p.tok.text, "function", "timeseries"))
	}
	p.next()
	namePos := p.tok.pos
	d.Name = p.ident("the name of the function")
	p.checkNotDeclared(d.Name, namePos)
	d.Params = p.paramNames(!isTimeSeries)
	if !isTimeSeries {
		d.Function = p.script()
		return d
	}
	p.expect(tokenOpenBrace, "'{'")
	d.TimeSeries = p.timeSeries()
	p.expect(tokenCloseBrace, "'}'")
	return d
}

func (p *parser) checkNotDeclared(name string, pos Pos) {
	if p.findDeclaration(name) != nil {
		p.fail(pos, "the function '"+name+"' is declared twice", "")
	}
}

// findDeclaration returns the declaration with the given name, ignoring case, or nil if there is
// none.
func (p *parser) findDeclaration(name string) *Declaration {
	for i := range p.declarations {
		if strings.EqualFold(p.declarations[i].Name, name) {
			return &p.declarations[i]
		}
	}
	return nil
}

// paramNames parses the parameter list of a declaration. If allowDefaults is true, a parameter may
// have a default value, which becomes part of the returned string: "limit = 5".
func (p *parser) paramNames(allowDefaults bool) []string {
	var names []string
	p.openParen()
	if p.accept(tokenCloseParen) {
		return nil
	}
	for {
		// A parameter's name may start with $. Clients write "declare function f(doc, $p0)" and
		// call f(o, $p0), so that the body can use a query parameter under its own name.
		if p.accept(tokenParam) {
			names = append(names, "$"+p.last.text)
		} else {
			names = append(names, p.ident("the name of a parameter"))
		}
		if allowDefaults && p.tok.kind == tokenCompare && p.tok.text == "=" {
			names[len(names)-1] += " = " + p.defaultValue()
		}
		if !p.accept(tokenComma) {
			break
		}
	}
	p.closeParen()
	return names
}

// defaultValue parses the default value of a parameter, a JavaScript expression, and returns its
// source text. The current token is the "=" before it.
func (p *parser) defaultValue() string {
	start := p.tok.end
	expr := readExpression(p.lex.text[start:], func(javascript.Token) bool { return false })
	if expr.msg != "" {
		p.lex.moveTo(start + expr.errOff)
		p.fail(p.lex.pos, expr.msg, "")
		return ""
	}
	p.skipTo(start + expr.end)
	return strings.TrimSpace(expr.text[:expr.end])
}
