package condition

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// compare returns the predicate for "Left Op Right", where Left is a field. The operator != holds
// if the field exists and none of its values is equal, so it never matches a missing field.
func (b *builder) compare(c *rql.Compare) predicate {
	return b.compareWith(b.operand(c.Left), c.Op, c.Right)
}

func (b *builder) compareWith(f field, op rql.CompareOp, right rql.Value) predicate {
	if !b.isLiteral(right) {
		return b.compareFields(f, op, b.operand(right))
	}
	v := b.value(right)
	switch op {
	case rql.Equal:
		return f.equal(v)
	case rql.NotEqual:
		return b.evaluatedOnce(f, func(f field) predicate { return allOf([]predicate{f.exists, not(f.equal(v))}) })
	default:
		return f.within(b.comparisonRange(f, op, v, right))
	}
}

// equal returns a predicate that holds if some value of f equals v.
func (f field) equal(v jsondoc.Value) predicate {
	set := valueSet{mode: f.mode}
	set.add(v)
	return f.matching(set.has)
}

// within returns a predicate that holds if some value of f is in the range. For a range without
// bounds, it holds if f exists.
func (f field) within(rng *valueRange) predicate {
	if rng.low == nil && rng.high == nil {
		return f.exists
	}
	return f.matching(rng.has)
}

// comparisonRange returns the range described by "f op v". Errors are reported at the given
// operand, the source of v.
func (b *builder) comparisonRange(f field, op rql.CompareOp, v jsondoc.Value, at rql.Value) *valueRange {
	rng := &valueRange{mode: f.mode}
	switch op {
	case rql.Greater, rql.GreaterOrEqual:
		rng.low = b.bound(v, at, "*", op == rql.GreaterOrEqual)
	default:
		rng.high = b.bound(v, at, "NULL", op == rql.LessOrEqual)
	}
	return rng
}

// bound returns v as a bound of a range. It returns nil if v is null or a string equal to
// noBoundMarker, both of which leave that end of the range open. Clients send the marker "*" for no
// lower bound and "NULL" for no upper bound.
func (b *builder) bound(v jsondoc.Value, at rql.Value, noBoundMarker string, inclusive bool) *bound {
	switch v.Kind() {
	case jsondoc.Null:
		return nil
	case jsondoc.Array, jsondoc.Object:
		b.reject(at.Position(), "an "+v.Kind().String()+" cannot be used in a range comparison", "compare with a number or a string")
	case jsondoc.String:
		if v.Str() == noBoundMarker {
			return nil
		}
	default: // a number or a boolean
	}
	return b.newBound(v, inclusive)
}

func (b *builder) between(c *rql.Between) predicate {
	f := b.operand(c.Operand)
	if !b.isLiteral(c.Low) || !b.isLiteral(c.High) {
		return b.betweenOperands(f, c)
	}
	rng := &valueRange{
		mode: f.mode,
		low:  b.bound(b.value(c.Low), c.Low, "*", true),
		high: b.bound(b.value(c.High), c.High, "NULL", true),
	}
	if rng.low != nil && rng.high != nil && (rng.low.value.Kind() == jsondoc.Number) != (rng.high.value.Kind() == jsondoc.Number) {
		b.reject(c.High.Position(),
			"a range cannot begin with a "+kindName(rng.low.value)+" and end with a "+kindName(rng.high.value),
			"use the same type for both bounds")
	}
	return f.within(rng)
}

// betweenOperands is like between for bounds that depend on the row. One value of f must meet both.
func (b *builder) betweenOperands(f field, c *rql.Between) predicate {
	variable := len(b.variables)
	b.variables = append(b.variables, nil)
	defer func() { b.variables = b.variables[:variable] }()
	item := field{binding.Variable(variable, nil), f.mode}
	isInside := allOf([]predicate{b.compareWith(item, rql.GreaterOrEqual, c.Low), b.compareWith(item, rql.LessOrEqual, c.High)})
	return func(r *binding.Row) bool { return expr.AnyItem(r, f.Operand, variable, isInside) }
}

func (b *builder) isNull(c *rql.IsNull) predicate {
	f := b.operand(c.Operand)
	if f.isComputed() {
		return f.equal(jsondoc.Value{})
	}
	return anyOf([]predicate{f.equal(jsondoc.Value{}), not(f.exists)})
}

func kindName(v jsondoc.Value) string {
	if v.Kind() == jsondoc.Number {
		return "number"
	}
	return "string"
}

// in returns the predicate for "field in (…)", which holds if the field has any of the listed
// values, or for "field all in (…)", which holds if it has all of them. An array in the list counts
// as its items.
func (b *builder) in(c *rql.In) predicate {
	f := b.operand(c.Operand)
	if !c.All && !slices.ContainsFunc(c.List, func(v rql.Value) bool { return !b.isLiteral(v) }) {
		return b.inList(f, c)
	}
	return b.evaluatedOnce(f, func(f field) predicate { return b.inList(f, c) })
}

func (b *builder) inList(f field, c *rql.In) predicate {
	var predicates []predicate
	set := valueSet{mode: f.mode}
	for _, list := range c.List {
		if !b.isLiteral(list) {
			predicates = append(predicates, b.compareFields(f, rql.Equal, b.operand(list)))
			continue
		}
		b.value(list).Flatten(func(v jsondoc.Value) bool {
			if c.All {
				predicates = append(predicates, f.equal(v))
			} else {
				set.add(v)
			}
			return true
		})
	}
	if c.All {
		return allOf(predicates)
	}
	return anyOf(append(predicates, f.matching(set.has)))
}

// appendFlattened appends v or, if v is an array, its items at any depth.
func appendFlattened(dst []jsondoc.Value, v jsondoc.Value) []jsondoc.Value {
	v.Flatten(func(item jsondoc.Value) bool {
		dst = append(dst, item)
		return true
	})
	return dst
}

// compareFields returns a predicate that holds if some value of f and some value of g satisfy op.
// The operator != follows the same rule as in builder.compare, and an object in g is neither less
// nor greater than anything. A computed null satisfies no operator.
func (b *builder) compareFields(f field, op rql.CompareOp, g field) predicate {
	matches := func(v, other jsondoc.Value) bool {
		c, ok := compare(v, other, f.mode)
		if op == rql.Equal || op == rql.NotEqual {
			return v.IsNull() && other.IsNull() || ok && c == 0
		}
		return ok && other.Kind() != jsondoc.Object && satisfiesOp(c, op)
	}
	return func(r *binding.Row) bool {
		left, right := f.Value(r), g.Value(r)
		if f.isComputed() && left.IsNull() || g.isComputed() && right.IsNull() {
			return false
		}
		hasPair := f.hasValue(r, left) && g.hasValue(r, right) && !right.Flatten(func(other jsondoc.Value) bool {
			return left.Flatten(func(v jsondoc.Value) bool { return !matches(v, other) && r.Step() })
		})
		if op == rql.NotEqual {
			return !hasPair && (f.isComputed() || f.Exists(r))
		}
		return hasPair
	}
}

// hasValue reports whether v, the result of f.Value, is more than the null for a missing field.
func (f field) hasValue(r *binding.Row, v jsondoc.Value) bool {
	return !v.IsNull() || f.Any(r, jsondoc.Value.IsNull)
}

// satisfiesOp reports whether the comparison result c satisfies op.
func satisfiesOp(c int, op rql.CompareOp) bool {
	switch op {
	case rql.Less:
		return c < 0
	case rql.LessOrEqual:
		return c <= 0
	case rql.Greater:
		return c > 0
	default:
		return c >= 0
	}
}
