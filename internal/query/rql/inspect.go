package rql

import (
	"slices"
)

// Inspect calls fn with c and then with the conditions inside it, depth first. c may be nil. The
// test of a When is not a condition on documents, and is skipped, as are the conditions inside
// of an AnyItem or of an operand.
func Inspect(c Condition, fn func(Condition)) {
	if c == nil {
		return
	}
	fn(c)
	var terms []Condition
	switch c := c.(type) {
	case *And:
		terms = c.Terms
	case *Or:
		terms = c.Terms
	case *Intersect:
		terms = c.Terms
	case *Not:
		Inspect(c.Term, fn)
	case *Exact:
		Inspect(c.Term, fn)
	case *Boost:
		Inspect(c.Term, fn)
	case *When:
		Inspect(c.Term, fn)
	case *MoreLikeThis:
		Inspect(c.Term, fn)
	case *Fuzzy:
		Inspect(c.Term, fn)
	case *Proximity:
		Inspect(c.Term, fn)
	}
	for _, term := range terms {
		Inspect(term, fn)
	}
}

// Walk calls fn with v and, if that returns true, with the operands inside v, depth first. It skips
// the paths that start with the alias of an AnyItem. v may be nil.
func Walk(v Value, fn func(Value) bool) { walk(v, nil, fn) }

// WalkOperands calls Walk for each operand of the conditions in c, apart from options.
func WalkOperands(c Condition, fn func(Value) bool) { walkOperands(c, nil, fn) }

func walk(v Value, itemAliases []string, fn func(Value) bool) {
	if p, ok := v.(*Path); v == nil || ok && slices.Contains(itemAliases, p.Segments[0].Name) || !fn(v) {
		return
	}
	switch v := v.(type) {
	case *Call:
		for _, arg := range v.Args {
			walk(arg, itemAliases, fn)
		}
	case *Case:
		for _, b := range v.Branches {
			walkOperands(b.When, itemAliases, fn)
			walk(b.Then, itemAliases, fn)
		}
		walk(v.Else, itemAliases, fn)
	}
}

func walkOperands(c Condition, itemAliases []string, fn func(Value) bool) {
	Inspect(c, func(c Condition) {
		walk(Subject(c), itemAliases, fn)
		for _, v := range Comparands(c) {
			walk(v, itemAliases, fn)
		}
		switch c := c.(type) {
		case *CallCondition:
			if c.Call != nil {
				walk(c.Call, itemAliases, fn)
			}
		case *Spatial:
			walk(c.Field, itemAliases, fn)
		case *VectorSearch:
			walk(c.Field, itemAliases, fn)
		case *AnyItem:
			walk(c.Array, itemAliases, fn)
			walkOperands(c.Where, append(slices.Clip(itemAliases), c.Alias), fn)
		}
	})
}

// Comparands returns the values that a Compare, a Between or an In compares its subject with. The caller must not
// modify them. The function is small enough to be inlined, and so allocates nothing.
func Comparands(c Condition) []Value {
	switch c := c.(type) {
	case *Compare:
		return []Value{c.Right}
	case *Between:
		return []Value{c.Low, c.High}
	case *In:
		return c.List
	}
	return nil
}

// InspectFields calls fn with each operand in v that IsField accepts, and does not enter those.
func InspectFields(v Value, fn func(Value)) {
	Walk(v, func(v Value) bool { return visitField(v, fn) })
}

// InspectOperands calls InspectFields for each operand of the conditions in c.
func InspectOperands(c Condition, fn func(Value)) {
	WalkOperands(c, func(v Value) bool { return visitField(v, fn) })
}

func visitField(v Value, fn func(Value)) (enter bool) {
	if IsField(v) {
		fn(v)
		return false
	}
	return true
}

// IsField reports whether v is a path, id(), key() or an aggregate.
func IsField(v Value) bool {
	switch v := v.(type) {
	case *Path:
		return true
	case *Call:
		return IsCall(v, "id") || IsCall(v, "key") || IsAggregate(v)
	}
	return false
}

// ContainsValue reports whether test returns true for v or for an operand inside it.
func ContainsValue(v SelectExpr, test func(SelectExpr) bool) (found bool) {
	value, _ := v.(Value)
	Walk(value, func(v Value) bool {
		found = found || test(v)
		return !found
	})
	return found
}

// DependsOnRow reports whether v is a field, or is computed from anything that can differ between rows.
func DependsOnRow(v Value) bool {
	return IsField(v) || IsComputed(v) && ContainsValue(v, func(v SelectExpr) bool {
		c, isCall := v.(*Call)
		return IsField(v.(Value)) || isCall && (c.IsDeclared || c.Name == "score" || c.Name == "counter")
	})
}

// Subject returns the operand that a comparison or a function of one field tests. It returns nil for
// other conditions.
func Subject(c Condition) Value {
	switch c := c.(type) {
	case *Compare:
		return c.Left
	case *Between:
		return c.Operand
	case *In:
		return c.Operand
	case *Match:
		return c.Field
	case *Search:
		return c.Field
	case *IsNull:
		return c.Operand
	case *Exists:
		return c.Field
	}
	return nil
}

// Rewrite returns a copy of c in which fn has replaced each condition, from the innermost to c itself.
// If fn returns nil, the condition drops out of the operator or function around it, which drops out
// too once it is empty. Rewrite does not enter fuzzy(), proximity() and moreLikeThis().
func Rewrite(c Condition, fn func(Condition) Condition) Condition {
	switch node := c.(type) {
	case nil:
		return nil
	case *And:
		c = Conjoin(rewriteAll(node.Terms, fn))
	case *Or:
		terms := rewriteAll(node.Terms, fn)
		c = join(terms, &Or{node.Pos, terms})
	case *Intersect:
		terms := rewriteAll(node.Terms, fn)
		c = join(terms, &Intersect{node.Pos, terms})
	case *Not:
		term := Rewrite(node.Term, fn)
		c = unlessEmpty(term, &Not{node.Pos, term})
	case *Exact:
		term := Rewrite(node.Term, fn)
		c = unlessEmpty(term, &Exact{node.Pos, term})
	case *Boost:
		term := Rewrite(node.Term, fn)
		c = unlessEmpty(term, &Boost{node.Pos, term, node.Factor})
	case *When:
		term := Rewrite(node.Term, fn)
		c = unlessEmpty(term, &When{node.Pos, node.Test, term})
	}
	if c == nil {
		return nil
	}
	return fn(c)
}

func rewriteAll(terms []Condition, fn func(Condition) Condition) (kept []Condition) {
	for _, term := range terms {
		if term = Rewrite(term, fn); term != nil {
			kept = append(kept, term)
		}
	}
	return kept
}

func unlessEmpty(term, wrapper Condition) Condition {
	if term == nil {
		return nil
	}
	return wrapper
}

// join returns operator if it has at least two terms, and otherwise its only term or nil.
func join(terms []Condition, operator Condition) Condition {
	switch len(terms) {
	case 0:
		return nil
	case 1:
		return terms[0]
	}
	return operator
}

// Conjoin returns the condition that all of terms hold, or nil if there are none.
func Conjoin(terms []Condition) Condition {
	if len(terms) == 0 {
		return nil
	}
	return join(terms, &And{terms[0].Position(), terms})
}

// AppendConjuncts appends the terms that c joins with "and" at its top level. c may be nil.
func AppendConjuncts(dst []Condition, c Condition) []Condition {
	switch c := c.(type) {
	case nil:
		return dst
	case *And:
		for _, term := range c.Terms {
			dst = AppendConjuncts(dst, term)
		}
		return dst
	}
	return append(dst, c)
}
