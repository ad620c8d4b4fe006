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
	series := p.isWord("timeseries")
	if !series && !p.isWord("function") {
		p.expectedHint("'function' or 'timeseries'", didYouMean(p.tok.text, "function", "timeseries"))
	}
	p.next()
	nameAt := p.tok.pos
	d.Name = p.ident("the name of the function")
	p.checkDeclared(d.Name, nameAt)
	d.Params = p.paramNames(!series)
	if !series {
		d.Function = p.script()
		return d
	}
	p.expect(tokenOpenBrace, "'{'")
	d.TimeSeries = p.timeSeries()
	p.expect(tokenCloseBrace, "'}'")
	return d
}

func (p *parser) checkDeclared(name string, at Pos) {
	if p.findDeclaration(name) != nil {
		p.fail(at, "the function '"+name+"' is declared twice", "")
	}
}

// findDeclaration returns the declaration with the given name, ignoring case, or nil if there is
// none.
func (p *parser) findDeclaration(name string) *Declaration {
	for i := range p.declared {
		if strings.EqualFold(p.declared[i].Name, name) {
			return &p.declared[i]
		}
	}
	return nil
}

// paramNames parses the parameter list of a declaration. If allowDefaults is true, a parameter may
// have a default value, as in "limit = 5".
func (p *parser) paramNames(defaults bool) []string {
	var names []string
	p.openParen()
	if p.accept(tokenCloseParen) {
		return nil
	}
	for {
		if p.accept(tokenParam) { // Clients pass query parameters to a function under their $names.
			names = append(names, "$"+p.last.text)
		} else {
			names = append(names, p.ident("the name of a parameter"))
		}
		if defaults && p.tok.kind == tokenCompare && p.tok.text == "=" {
			names[len(names)-1] += " = " + p.defaultValue()
		}
		if !p.accept(tokenComma) {
			break
		}
	}
	p.closeParen()
	return names
}

// defaultValue parses the JavaScript expression after the current token, which is =.
func (p *parser) defaultValue() string {
	start := p.tok.end
	x := readExpression(p.lex.text[start:], func(javascript.Token) bool { return false })
	if x.msg != "" {
		p.lex.moveTo(start + x.errOff)
		p.fail(p.lex.pos, x.msg, "")
		return ""
	}
	p.skipTo(start + x.end)
	return strings.TrimSpace(x.text[:x.end])
}
