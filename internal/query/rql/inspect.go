package rql

import "strings"

// Inspect calls fn with c and then with the conditions inside it, depth first. c may be nil. The
// test of a When is not a condition on documents, and is skipped.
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

// InspectOperands calls fn with each operand of the conditions in c that IsField accepts. For a call
// of a declared, spatial or vector function, it passes such arguments instead of the call.
func InspectOperands(c Condition, isDeclared func(*Call) bool, fn func(Value)) {
	Inspect(c, func(c Condition) {
		var operands [2]Value
		switch c := c.(type) {
		case *Compare:
			operands = [2]Value{c.Left, c.Right}
		case *CallCondition:
			operands[0] = c.Call
		case *Spatial:
			operands[0] = c.Field
		case *VectorSearch:
			operands[0] = c.Field
		default:
			operands[0] = Subject(c)
		}
		inspectFields(operands[:], isDeclared, fn)
	})
}

func inspectFields(values []Value, isDeclared func(*Call) bool, fn func(Value)) {
	for _, v := range values {
		if call, ok := v.(*Call); ok && (isDeclared(call) || strings.Contains(call.Name, ".")) {
			inspectFields(call.Args, isDeclared, fn)
		} else if IsField(v) {
			fn(v)
		}
	}
}

// IsField reports whether v is a path, id(), key() or an aggregate. Other operands of conditions have
// the same value for all rows.
func IsField(v Value) bool {
	switch v := v.(type) {
	case *Path:
		return true
	case *Call:
		switch v.Name {
		case "id", "key", "count", "sum", "avg", "min", "max":
			return true
		}
	}
	return false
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
