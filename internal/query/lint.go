package query

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/lint"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// lint passes a condition on the current rows to the linter.
func (pl *planner) lint(c rql.Condition, clause binding.Clause) {
	if c != nil && pl.err == nil {
		pl.linter.AddCondition(c, lintResolver{pl, clause})
	}
}

func (pl *planner) lintAggregate(kind index.FieldKind, argument *binding.Field) {
	use := lint.Extreme
	if kind == index.Sum || kind == index.Avg {
		use = lint.Sum
	}
	pl.lintUse(use, argument)
}

func (pl *planner) lintUse(use lint.Use, f *binding.Field) { pl.linter.AddUse(use, f, "") }

// lintArgument passes a field that an operator or a function computes with to the linter.
func (pl *planner) lintArgument(c *rql.Call, argument *rql.Path) {
	use := lint.Arithmetic
	switch {
	case c.AddsDuration(), strings.HasPrefix(c.Name, "date_"):
		use = lint.Time
	case c.Name == "lower", c.Name == "upper":
		use = lint.Text
	case c.Name == "coalesce", c.Name == "concat", c.Name == "length":
		return
	}
	pl.lintUse(use, new(pl.scope.Bind(argument, binding.Filter)))
}

func (pl *planner) lintOrder(order []orderTerm) {
	for _, term := range order {
		path, ok := term.By.(*rql.Path)
		if !ok || term.column != "" || pl.namesIndex {
			continue
		}
		use := lint.Order
		if term.As == rql.OrderLong || term.As == rql.OrderDouble {
			use = lint.NumericOrder
		}
		pl.linter.AddUse(use, new(pl.scope.Bind(path, binding.Search)), "")
	}
}

// lintLoads passes the load clause to the linter. Groups by an array have one of its items each.
func (pl *planner) lintLoads(loads []loadItem) {
	for i := range loads {
		if loads[i].kind != rql.Load {
			continue
		}
		use := lint.LoadFirst
		if loads[i].array || pl.groups != nil && pl.groups.loadsByKey[i] && !pl.groups.readsSlot(i+1) {
			use = lint.LoadAll
		}
		pl.linter.AddUse(use, &loads[i].from.Field, loads[i].alias)
	}
}

// lintKeys passes the keys to the linter. It adds a hint if a key is in documents that the items of an
// array refer to, and an aggregate reads those items, because the two are not paired.
func (g *groupScope) lintKeys() {
	for i := range g.keys {
		key := &g.keys[i]
		if key.Array {
			continue
		}
		g.pl.linter.AddUse(lint.GroupKey, &key.source, "")
		if key.source.Slot == 0 || !g.pl.loads[key.source.Slot-1].array {
			continue
		}
		ids := &g.pl.loads[key.source.Slot-1].from.Field
		for _, a := range g.aggregates {
			if n := a.argument.Path.CommonSteps(ids.Path); a.argument.Slot == ids.Slot && n > 0 && n < len(ids.Path) {
				g.pl.linter.Add(schema.NewHint(schema.SeparateItems, ids.Label, "", fmt.Sprintf(
					"Each loaded document counts all values of %s, and not only that of its own item. "+
						"Group by %s instead, or load the documents in a map-reduce index.", a.argument.Label, ids.Label)))
			}
		}
	}
}

// lintFacet passes a facet to the linter.
func (pl *planner) lintFacet(f *rql.Facet) {
	for _, c := range f.Ranges {
		pl.linter.AddRange(c, lintResolver{pl, binding.Search})
	}
	if pl.namesIndex {
		return
	}
	if f.Field != nil && len(f.Aggregations) > 0 {
		pl.linter.AddUse(lint.FacetKey, new(pl.scope.Bind(f.Field, binding.Search)), "")
	}
	for _, a := range f.Aggregations {
		pl.linter.AddUse(lint.Sum, new(pl.scope.Bind(a.Path, binding.Search)), "")
	}
}

type lintResolver struct {
	pl     *planner
	clause binding.Clause
}

func (r lintResolver) Value(v rql.Value) (_ jsondoc.Value, ok bool) {
	if r.pl.isDeclaredCall(v) || rql.DependsOnRow(v) {
		return jsondoc.Value{}, false
	}
	value := r.pl.evalValue(v)
	return value, !rql.IsComputed(v) || condition.ActsAsLiteral(value)
}

func (r lintResolver) Field(v rql.Value) (_ binding.Field, kind lint.OperandKind) {
	path, isPath := v.(*rql.Path)
	switch {
	case r.pl.isDeclaredCall(v):
		return binding.Field{}, lint.ScriptOperand
	case r.pl.groups != nil:
		return r.groupField(v)
	case !isPath:
		return binding.Field{}, lint.OtherOperand
	}
	f := r.pl.scope.Bind(path, r.clause)
	if f.Slot == 0 && r.pl.namesIndex && r.clause == binding.Search {
		return f, lint.IndexOperand
	}
	return f, lint.DocumentOperand
}

func (r lintResolver) groupField(v rql.Value) (binding.Field, lint.OperandKind) {
	g := r.pl.groups
	f, ok := g.bind(v, r.clause)
	if ok && f.Slot > 0 {
		return g.inDocuments(f), lint.DocumentOperand
	}
	for i := range g.keys {
		if k := &g.keys[i]; ok && k.name == f.Label && !k.Array {
			return k.source, lint.KeyOperand
		}
	}
	for i := range g.aggregates {
		if a := &g.aggregates[i]; a.name == f.Label && !strings.HasPrefix(a.name, "min(") && !strings.HasPrefix(a.name, "max(") {
			return binding.Field{}, lint.NumberOperand
		}
	}
	return binding.Field{}, lint.GroupOperand
}
