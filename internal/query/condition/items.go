package condition

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// NewArgument compiles the argument of an aggregate, of which only the method Any may be used. Paths
// through one array are paired by item, so that Lines[].Quantity * Lines[].Price has a value for each
// line. The errors are those of New.
func NewArgument(v rql.Value, scope Scope) (Operand, error) {
	b := builder{scope: scope}
	if p, ok := v.(*rql.Path); ok {
		return b.bind(p), b.err
	}
	return b.pairItems(v, nil), b.err
}

// pairItems compiles v in a loop over the next array that its paths pass through. That must be inside
// the items of outer, if outer is not nil.
func (b *builder) pairItems(v rql.Value, outer *rql.Path) Operand {
	var array *rql.Path
	rql.InspectFields(v, func(v rql.Value) {
		p, ok := v.(*rql.Path)
		for i := 0; ok && array == nil && i < len(p.Segments); i++ {
			if !p.Segments[i].Array {
				continue
			}
			prefix := &rql.Path{Pos: p.Pos, Segments: p.Segments[:i+1]}
			if f := b.bindVariable(prefix); f == nil || len(f.Path) > 0 {
				array = prefix
			}
		}
	})
	if array == nil {
		return b.expression(v)
	}
	if outer != nil && !b.qualify(array).HasPrefix(b.qualify(outer)) || len(b.variables) >= rql.JoinsMax {
		b.reject(array.Pos, "the items of "+array.Text()+" cannot be paired with those of "+outer.Text(), "use unnest")
		return &binding.Field{}
	}
	each := &expr.EachItem{Array: b.bind(array), Variable: len(b.variables)}
	b.variables = append(b.variables, b.qualify(array))
	each.Operand = b.pairItems(v, array)
	return each
}

func (b *builder) anyItem(c *rql.AnyItem) predicate {
	array, variable := b.bind(AllItems(c.Array)), len(b.variables)
	b.variables = append(b.variables, fieldpath.Path{{Name: c.Alias}})
	b.depth++
	test := b.condition(c.Where)
	b.depth--
	b.variables = b.variables[:variable]
	return func(r *binding.Row) bool { return expr.AnyItem(r, array, variable, test) }
}

// AllItems returns a path whose value is one array with the items of all arrays at p.
func AllItems(p *rql.Path) *rql.Path {
	segments := slices.Clone(p.Segments)
	last := &segments[len(segments)-1]
	last.Array = !last.Indexed
	return &rql.Path{Pos: p.Pos, Segments: segments}
}

// qualify returns the steps of p, starting with the alias of the from clause even if p omits it.
func (b *builder) qualify(p *rql.Path) fieldpath.Path {
	path := binding.Steps(p)
	if path[0].Name == b.scope.Alias {
		return path
	}
	return slices.Insert(path, 0, fieldpath.Step{Name: b.scope.Alias})
}

// bindVariable returns the field for a path that starts with a variable, and otherwise nil.
func (b *builder) bindVariable(v rql.Value) *binding.Field {
	p, ok := v.(*rql.Path)
	if !ok {
		return nil
	}
	for i, prefix := range slices.Backward(b.variables) {
		path := binding.Steps(p)
		if len(prefix) > 1 {
			path = b.qualify(p)
		}
		// Without its brackets, a path such as Lines.Count refers to the whole array.
		if n := len(prefix); n > 0 && path.HasPrefix(prefix) && (n == 1 || path[n-1].EachItem) {
			return binding.Variable(i, path[n:])
		}
	}
	return nil
}

func (b *builder) readsVariable(v rql.Value) bool {
	return len(b.variables) > 0 && rql.ContainsValue(v, func(v rql.SelectExpr) bool { return b.bindVariable(v.(rql.Value)) != nil })
}
