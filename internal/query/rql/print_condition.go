package rql

import "strconv"

// condition prints c without enclosing parentheses.
func (p *printer) condition(c Condition) {
	switch c := c.(type) {
	case *Or:
		p.alternatives(c.Terms)
	case *And:
		p.terms(c.Terms, " and ", isOrAnd)
	case *Not:
		p.text("not ")
		p.term(c.Term, isOrAndNot)
	case *Constant:
		p.b = strconv.AppendBool(p.b, c.Value)
	case *Compare:
		p.compare(c)
	case *Between:
		p.leadingValue(c.Operand)
		p.text(" between ")
		p.value(c.Low)
		p.text(" and ")
		p.value(c.High)
	case *In:
		p.in(c)
	case *IsNull:
		p.leadingValue(c.Operand)
		p.text(" is null")
	case *Match:
		p.match(c)
	case *CallCondition:
		p.call(c.Call)
	case *ScriptCondition:
		p.script(c.Text)
	default:
		p.function(c)
	}
}

func (p *printer) match(c *Match) {
	if c.Func != Like {
		p.function(c)
		return
	}
	p.leadingValue(c.Field)
	p.text(" like ")
	p.value(c.Text)
}

func (p *printer) in(c *In) {
	p.leadingValue(c.Operand)
	if c.All {
		p.text(" all")
	}
	p.text(" in (")
	p.list(c.List)
	p.text(")")
}

// terms prints terms separated by operator. A term for which needsParens returns true is
// parenthesized, because it would otherwise parse to a different tree.
func (p *printer) terms(terms []Condition, operator string, needsParens func(Condition) bool) {
	for i, t := range terms {
		if i > 0 {
			p.text(operator)
		}
		p.term(t, needsParens)
	}
}

func (p *printer) term(c Condition, needsParens func(Condition) bool) {
	if !needsParens(c) {
		p.condition(c)
		return
	}
	p.text("(")
	p.condition(c)
	p.text(")")
}

func isOr(c Condition) bool {
	_, ok := c.(*Or)
	return ok
}

// isOrAnd reports whether c is an *Or or an *And. Such a term needs parentheses inside an *And.
func isOrAnd(c Condition) bool {
	_, ok := c.(*And)
	return ok || isOr(c)
}

// isOrAndNot reports whether c is an *Or, an *And or a *Not. Such a term needs parentheses inside a
// *Not.
func isOrAndNot(c Condition) bool {
	_, ok := c.(*Not)
	return ok || isOrAnd(c)
}

// function prints a condition that has the form of a function call.
func (p *printer) function(c Condition) {
	switch c := c.(type) {
	case *Match:
		p.text(c.Func.String() + "(")
		p.value(c.Field)
		p.nextArg(c.Text)
	case *Search:
		p.text("search(")
		p.path(c.Field)
		p.nextArg(c.Terms)
		if c.Operator != SearchDefault {
			p.text(", " + c.Operator.String())
		}
	case *Exists:
		p.text("exists(")
		p.path(c.Field)
	case *AnyItem:
		p.text("any(")
		p.path(c.Array)
		p.alias(c.Alias)
		p.text(" where ")
		p.condition(c.Where)
	case *Exact:
		p.text("exact(")
		p.condition(c.Term)
	case *Boost:
		p.text("boost(")
		p.condition(c.Term)
		p.nextArg(c.Factor)
	case *When:
		p.text("when(")
		p.condition(c.Test)
		p.text(", ")
		p.condition(c.Term)
	case *Fuzzy:
		p.text("fuzzy(")
		p.condition(c.Term)
		p.nextArg(c.Factor)
	case *Proximity:
		p.text("proximity(")
		p.condition(c.Term)
		p.nextArg(c.Distance)
	case *Intersect:
		p.text("intersect(")
		p.terms(c.Terms, ", ", func(Condition) bool { return false })
	case *MoreLikeThis:
		p.moreLikeThis(c)
	case *VectorSearch:
		p.text("vector.search(")
		p.value(c.Field)
		p.nextArg(c.Value)
		p.nextArg(c.Similarity)
		p.nextArg(c.Candidates)
	case *Spatial:
		p.text(c.Func.String() + "(")
		p.value(c.Field)
		p.nextArg(c.Shape)
		p.nextArg(c.Error)
	}
	p.text(")")
}

// nextArg prints a comma and v. It prints nothing if v is nil.
func (p *printer) nextArg(v Value) {
	if v != nil {
		p.text(", ")
		p.value(v)
	}
}

// moreLikeThis prints c without the closing parenthesis, which the caller adds.
func (p *printer) moreLikeThis(c *MoreLikeThis) {
	p.text("moreLikeThis(")
	if c.Document != nil {
		p.value(c.Document)
	} else {
		p.condition(c.Term)
	}
	p.nextArg(c.Options)
}
