package condition

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// compare returns the predicate for "Left Op Right", where Left is a field.
func (b *builder) compare(c *rql.Compare) predicate {
	f := b.operand(c.Left)
	if isField(c.Right) {
		return b.compareFields(f, c.Op, b.operand(c.Right))
	}
	v := b.value(c.Right)
	switch c.Op {
	case rql.Equal:
		return f.equal(v)
	case rql.NotEqual:
		return allOf([]predicate{f.exists, not(f.equal(v))})
	default:
		return f.within(b.rangeOf(f, c.Op, v, c.Right))
	}
}

// equal returns a predicate that holds if some value of f equals v.
func (f field) equal(v jsondoc.Value) predicate {
	w := valueSet{mode: f.mode}
	w.add(v)
	return f.matching(w.has)
}

// within returns a predicate that holds if some value of f is in the range. For a range without
// bounds, it holds if f exists.
func (f field) within(s *valueRange) predicate {
	if s.low == nil && s.high == nil {
		return f.exists
	}
	return f.matching(s.has)
}

// comparisonRange returns the range described by "f op v". at is the operand that v came from, for
// error positions.
func (b *builder) rangeOf(f field, op rql.CompareOp, v jsondoc.Value, at rql.Value) *valueRange {
	s := &valueRange{mode: f.mode}
	switch op {
	case rql.Greater, rql.GreaterOrEqual:
		s.low = b.bound(v, at, "*", op == rql.GreaterOrEqual)
	default:
		s.high = b.bound(v, at, "NULL", op == rql.LessOrEqual)
	}
	return s
}

// bound returns v as a bound. It returns nil for an unbounded end, which is written as null or as
// the string that clients send for it.
func (b *builder) bound(v jsondoc.Value, at rql.Value, unbounded string, inclusive bool) *bound {
	switch v.Kind() {
	case jsondoc.Null:
		return nil
	case jsondoc.Array, jsondoc.Object:
		b.reject(at.Position(), "an "+v.Kind().String()+" is neither less nor greater than anything", "compare with a number or a text")
	case jsondoc.String:
		if v.Str() == unbounded {
			return nil
		}
	default: // a number or a boolean
	}
	return &bound{v, inclusive}
}

func (b *builder) between(c *rql.Between) predicate {
	f := b.operand(c.Operand)
	s := &valueRange{
		mode: f.mode,
		low:  b.bound(b.value(c.Low), c.Low, "*", true),
		high: b.bound(b.value(c.High), c.High, "NULL", true),
	}
	if s.low != nil && s.high != nil && (s.low.value.Kind() == jsondoc.Number) != (s.high.value.Kind() == jsondoc.Number) {
		b.reject(c.High.Position(),
			"a range cannot begin with a "+kindName(s.low.value)+" and end with a "+kindName(s.high.value),
			"give both bounds in one kind")
	}
	return f.within(s)
}

func kindName(v jsondoc.Value) string {
	if v.Kind() == jsondoc.Number {
		return "number"
	}
	return "text"
}

func (b *builder) in(c *rql.In) predicate {
	f := b.operand(c.Operand)
	var list []jsondoc.Value
	for _, v := range c.List {
		list = appendFlattened(list, b.value(v))
	}
	if c.All {
		tests := make([]predicate, len(list))
		for i, v := range list {
			tests[i] = f.equal(v)
		}
		return allOf(tests)
	}
	w := valueSet{mode: f.mode}
	for _, v := range list {
		w.add(v)
	}
	return f.matching(w.has)
}

// appendFlattened appends v or, if v is an array, its items at any depth.
func appendFlattened(dst []jsondoc.Value, v jsondoc.Value) []jsondoc.Value {
	v.Walk("", func(item jsondoc.Value) bool {
		dst = append(dst, item)
		return true
	})
	return dst
}

// compareFields returns a predicate that holds if some value of f and some value of g satisfy op.
// Only the filter clause supports this, because no index holds pairs of fields.
func (b *builder) compareFields(f field, op rql.CompareOp, g field) predicate {
	pair := func(compares func(v, w jsondoc.Value) bool) predicate {
		return func(r *evalContext) bool {
			return g.any(r, func(w jsondoc.Value) bool {
				return f.any(r, func(v jsondoc.Value) bool { return compares(v, w) })
			})
		}
	}
	equal := pair(func(v, w jsondoc.Value) bool {
		c, ok := compare(v, w, f.mode)
		return v.IsNull() && w.IsNull() || ok && c == 0
	})
	switch op {
	case rql.Equal:
		return equal
	case rql.NotEqual:
		return allOf([]predicate{f.exists, not(equal)})
	default:
		return pair(func(v, w jsondoc.Value) bool {
			c, ok := compare(v, w, f.mode)
			return ok && w.Kind() != jsondoc.Object && inOrder(c, op)
		})
	}
}

// satisfiesOp reports whether the comparison result c satisfies op.
func inOrder(c int, op rql.CompareOp) bool {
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
