package query

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// orderTerm is an item of order by in which the name of a column has been resolved.
type orderTerm struct {
	rql.OrderItem
	column     string // the name of a column that has to be computed for sorting; By is then unused
	isComputed bool   // By is an expression
}

func orderItems(order []orderTerm) []rql.OrderItem {
	items := make([]rql.OrderItem, len(order))
	for i := range order {
		items[i] = order[i].OrderItem
	}
	return items
}

// resolveOrder returns the items of the order by clause. A name that the source does not store may
// refer to a column. A query for facets or suggestions has no order.
func (pl *planner) resolveOrder(q *rql.Query) []orderTerm {
	if hasSummaries(q.Select) {
		return nil
	}
	order := make([]orderTerm, len(q.OrderBy))
	for i, item := range q.OrderBy {
		order[i].OrderItem = item
		order[i].isComputed = rql.IsComputed(item.By) && !rql.IsCall(item.By, "score") ||
			pl.groups != nil && (pl.groups.computedColumn(item.By) != nil || pl.groups.findComputedKey(item.By) != nil)
		path, ok := item.By.(*rql.Path)
		if !ok || order[i].isComputed || q.Select == nil || len(path.Segments) > 1 {
			continue
		}
		if pl.groups != nil {
			if _, isBound := pl.groups.bind(path, binding.Search); isBound {
				continue
			}
		}
		name := path.Text()
		value, isColumn := pl.findColumn(q.Select, name)
		if !isColumn || pl.groups == nil && pl.isStoredInsteadOfColumn(path, value) {
			continue
		}
		switch by, _ := value.(rql.Value); {
		case rql.IsComputed(by):
			order[i].By, order[i].isComputed = by, true
		case rql.IsField(by) && pl.groups == nil && !pl.namesIndex:
			order[i].By = by
		default:
			order[i].column = name
		}
	}
	return order
}

func (pl *planner) isDeclaredCall(v rql.Value) bool {
	call, ok := v.(*rql.Call)
	return ok && pl.isDeclared(call)
}

// findColumn returns the value of the column with the given name, unless that is simply the field of
// the same name. The value is nil if a script computes it.
func (pl *planner) findColumn(s *rql.Select, name string) (_ rql.SelectExpr, ok bool) {
	if s.Object != nil {
		return nil, slices.Contains(objectKeys(s.Object.Text), name)
	}
	for _, item := range s.Items {
		path, isPath := item.Value.(*rql.Path)
		switch {
		case !isPath && item.Alias == name:
			return item.Value, true
		case isPath && (item.Alias == name || item.Alias == "" && len(pl.loads) > 0):
			f := pl.scope.Bind(path, binding.Output)
			if item.Alias == name || f.Label == name {
				return path, f.Slot > 0 || f.Label != name
			}
		}
	}
	return nil, false
}

// isStoredInsteadOfColumn reports whether the name of a column is also a stored field, which then takes
// precedence. If so, it adds a hint. value is the result of findColumn.
func (pl *planner) isStoredInsteadOfColumn(name *rql.Path, value rql.SelectExpr) bool {
	if pl.isReportColumn(value) || !pl.isStored(binding.Steps(name)) {
		return false
	}
	if value == nil { // Clients often compute a property from the field of the same name.
		return true
	}
	hint := schema.NewHint(schema.AmbiguousName, name.Text(), "", fmt.Sprintf(
		"%s is both a stored field and a column, and is read as the field. To use the column, give it another name.", name.Text()))
	if path, ok := value.(*rql.Path); ok && !pl.namesIndex {
		hint.Query = pl.linter.Propose(func(q *rql.Query) {
			q.OrderBy, q.GroupBy = slices.Clone(q.OrderBy), slices.Clone(q.GroupBy)
			for i := range q.OrderBy {
				if q.OrderBy[i].By == rql.Value(name) {
					q.OrderBy[i].By = path
				}
			}
			for i := range q.GroupBy {
				if q.GroupBy[i].Path == name {
					q.GroupBy[i].Path = path
				}
			}
		})
	}
	pl.linter.Add(hint)
	return true
}

// isReportColumn reports whether a column has an expression, a position, or the alias of a join or an
// unnest clause. No client generates those, so their names win over stored fields.
func (pl *planner) isReportColumn(v rql.SelectExpr) bool {
	return rql.ContainsValue(v, func(v rql.SelectExpr) bool {
		path, ok := v.(*rql.Path)
		if !ok {
			return rql.IsComputed(v)
		}
		f := pl.scope.Bind(path, binding.Output)
		return f.Path.HasPosition() || slices.Contains(pl.scope.JoinSlots, f.Slot)
	})
}

// objectKeys returns the names that start the properties of a JavaScript object literal.
func objectKeys(text string) (keys []string) {
	depth, startsProperty := 0, false
	for _, t := range javascript.Tokens(text) {
		switch {
		case startsProperty && t.Kind == javascript.Name:
			keys = append(keys, t.Text)
		case startsProperty && t.Kind == javascript.String && len(t.Text) >= len(`""`):
			keys = append(keys, t.Text[1:len(t.Text)-1])
		case t.Is("{"), t.Is("["), t.Is("("):
			depth++
		case t.Is("}"), t.Is("]"), t.Is(")"):
			depth--
		}
		startsProperty = depth == 1 && (t.Is("{") || t.Is(","))
	}
	return keys
}
