package rql

import "github.com/rookerydb/rookery/internal/base/unicode15"

// facet parses facet(…). The arguments say what to group by: a field, ranges over a field, or
// id('…'), the ID of a setup document, which is a stored document that defines facets.
// Aggregations, and a query parameter that holds options, may follow in any order.
func (p *parser) facet() *Facet {
	f := &Facet{Pos: p.tok.pos}
	p.next()
	p.openParen()
	for {
		p.facetArg(f)
		if !p.accept(tokenComma) {
			break
		}
	}
	p.closeParen()
	return f
}

func (p *parser) facetArg(f *Facet) {
	pos := p.tok.pos
	switch {
	case p.tok.kind == tokenIdent && p.peekIs(tokenOpenParen):
		p.facetCall(f)
		return
	case p.tok.kind == tokenParam && f.Options == nil:
		p.next()
		f.Options = &Param{p.last.pos, p.last.text}
		return
	}
	left := p.operand(fieldOperand)
	if p.tok.kind == tokenCompare || p.isWord("between") {
		p.checkFacetForm(pos, f.Field == nil && f.Setup == nil)
		f.Ranges = append(f.Ranges, p.facetRange(pos, left))
		return
	}
	path, ok := left.(*Path)
	if !ok {
		p.fail(pos, "expected a field, a range over a field, or an aggregation", "")
		return
	}
	p.checkFacetForm(pos, f.Field == nil && f.Setup == nil && f.Ranges == nil)
	f.Field = path
}

// checkFacetForm fails unless allowed is true. A facet has at most one of a field, ranges and a
// setup document; the caller sets allowed if the argument at pos does not conflict with an earlier
// one.
func (p *parser) checkFacetForm(pos Pos, allowed bool) {
	if !allowed {
		p.fail(pos, "a facet takes one field, ranges of one field, or a setup document",
			"write several facets: select facet(A), facet(B)")
	}
}

// facetRange parses the rest of a range such as "A < 1", whose left operand has been parsed, and
// any further bounds joined by "and".
func (p *parser) facetRange(pos Pos, left Value) Condition {
	first := p.facetBound(pos, left)
	if !p.isWord("and") {
		return first
	}
	and := &And{Pos: pos, Terms: []Condition{first}}
	for p.acceptWord("and") {
		termPos := p.tok.pos
		and.Terms = append(and.Terms, p.facetBound(termPos, p.operand(fieldOperand)))
	}
	return and
}

func (p *parser) facetBound(pos Pos, left Value) Condition {
	c := p.relation(pos, left)
	switch c.(type) {
	case nil, *Compare, *Between:
	default:
		p.fail(pos, "a range must consist of comparisons or between", "")
	}
	return c
}

// facetCall parses id('facets/x') or an aggregation such as sum(Total) as T.
func (p *parser) facetCall(f *Facet) {
	pos, name := p.tok.pos, unicode15.ToLower(p.tok.text)
	switch name {
	case "id":
		p.checkFacetForm(pos, f.Field == nil && f.Setup == nil && f.Ranges == nil)
		p.next()
		p.openParen()
		f.Setup = p.operand(valueOperand)
		p.closeParen()
	case "sum", "min", "max", "avg", "average":
		p.next()
		if name == "average" {
			name = "avg"
		}
		a := FacetAggregation{Pos: pos, Func: name}
		p.openParen()
		a.Path = p.path()
		p.closeParen()
		if p.acceptWord("as") {
			a.Alias = p.name("an alias")
		}
		f.Aggregations = append(f.Aggregations, a)
	default:
		p.fail(pos, "unknown function '"+p.tok.text+"' in a facet", didYouMean(name, "sum", "min", "max", "avg", "id"))
	}
}
