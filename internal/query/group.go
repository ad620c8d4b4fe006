package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// groupAliases holds the aliases that select gives to keys and aggregates. The where and order by
// clauses may use them.
type groupAliases map[string]rql.Value

func (pl *planner) groupAliases(q *rql.Query) groupAliases {
	if len(q.GroupBy) == 0 || q.Select == nil {
		return nil
	}
	names := make(groupAliases)
	for _, item := range q.Select.Items {
		if v, ok := item.Value.(rql.Value); ok && item.Alias != "" {
			names[item.Alias] = v
		} else if kind, _ := pl.aggregateKind(item.Value); kind == index.Count {
			names[index.RequiredField{Kind: kind}.Name()] = v // hides the sum of a field named Count
		}
	}
	return names
}

func (t *translator) isGrouped() bool {
	return t.requirements != nil && len(t.requirements.GroupBy) > 0
}

// planGroups adds the group by keys and the selected aggregates to the index requirements.
func (t *translator) planGroups(keys []rql.GroupKey, s *rql.Select) {
	for _, k := range keys {
		t.requirements.GroupBy = append(t.requirements.GroupBy, index.GroupKey{Path: t.relativePath(k.Path), Array: k.Array})
	}
	if !t.isGrouped() || s == nil {
		return
	}
	for _, item := range s.Items {
		switch v := item.Value.(type) {
		case *rql.Call:
			if _, ok := t.aggregateKind(v); ok {
				t.aggregateField(v)
			}
		case *rql.Path:
			if !t.isLoaded(v) {
				t.groupField(v)
			}
		}
	}
}

// aggregateKind returns the kind of aggregate that v computes, or false if v is not a call of a
// built-in aggregate function. A declared function hides a built-in one.
func (pl *planner) aggregateKind(v rql.SelectExpr) (index.FieldKind, bool) {
	c, ok := v.(*rql.Call)
	if !ok || pl.findDeclaration(c) != nil {
		return index.Plain, false
	}
	return index.AggregateKind(c.Name)
}

// aggregateArgument returns the field that a built-in aggregate other than count() reads.
func aggregateArgument(c *rql.Call) *rql.Path {
	path, _ := c.Args[0].(*rql.Path) // the parser accepts only a path
	return path
}

// aggregateColumnName returns the default name of the column for a built-in aggregate. A sum is
// named after its field, as clients expect.
func (pl *planner) aggregateColumnName(kind index.FieldKind, c *rql.Call) string {
	f := index.RequiredField{Kind: kind}
	if kind != index.Count {
		f.Path = pl.relativePath(aggregateArgument(c))
	}
	if kind == index.Sum {
		return f.Path
	}
	return f.Name()
}

// aggregateField returns the name of key() or of an aggregate in a reduce result. It adds the
// aggregate to the index requirements.
func (t *translator) aggregateField(c *rql.Call) string {
	kind, isAggregate := t.aggregateKind(c)
	switch {
	case !t.isGrouped():
		t.reject(c.Pos, c.Name+"() requires a group by clause", "add group by, or use the field names of a map-reduce index")
	case kind == index.Count:
		return t.require(index.RequiredField{Kind: kind})
	case isAggregate && t.isLoaded(aggregateArgument(c)):
		t.reject(c.Pos, "with group by, "+c.Name+"() cannot read a loaded document", "use a map-reduce index that loads it")
	case isAggregate:
		return t.require(index.RequiredField{Kind: kind, Path: t.relativePath(aggregateArgument(c))})
	case len(t.requirements.GroupBy) > 1:
		t.reject(c.Pos, "key() cannot be sorted or compared when there are several group by keys", "name one of the keys")
	default:
		return t.requirements.GroupBy[0].Name()
	}
	return ""
}

// isCountOrSum reports whether the named field of a reduce result is a count or a sum.
func (t *translator) isCountOrSum(name string) bool {
	return t.isGrouped() && slices.ContainsFunc(t.requirements.Fields, func(f index.RequiredField) bool {
		return (f.Kind == index.Count || f.Kind == index.Sum) && f.Name() == name
	})
}

// groupField resolves a path in a query with group by to a field of the reduce result. The path may
// be a key, a select alias or an aggregated field.
func (t *translator) groupField(p *rql.Path) string {
	path := t.relativePath(p)
	for _, k := range t.requirements.GroupBy {
		if k.Path == path {
			return k.Name()
		}
	}
	if c, ok := t.aliases[path].(*rql.Call); ok {
		if _, isAggregate := t.aggregateKind(c); isAggregate || c.Name == "key" {
			return t.aggregateField(c)
		}
	}
	for _, f := range t.requirements.Fields {
		if f.Kind == index.Sum && f.Path == path {
			return f.Name()
		}
	}
	if strings.EqualFold(path, "count") {
		return t.require(index.RequiredField{Kind: index.Count})
	}
	t.reject(p.Pos, fmt.Sprintf("%s is neither a group by key nor an aggregate", p.Text()),
		"with group by, you can use its keys, count(), sum(), avg(), min() and max()")
	return ""
}

// checkFilterPath rejects a path in a filter clause that is only the name of a selected column. A
// filter reads the stored reduce result, in which it would find no such field.
func (t *translator) checkFilterPath(p *rql.Path) {
	path := t.relativePath(p)
	_, isAlias := t.aliases[path].(*rql.Call)
	isSum := slices.Contains(t.requirements.Fields, index.RequiredField{Kind: index.Sum, Path: path})
	if (isAlias || isSum) && t.groupField(p) != path {
		t.reject(p.Pos, "filter cannot use the column "+quote(path)+" of a query with group by", "move the condition to where")
	}
}

// groupColumn returns the value and the default name of a column in a query with group by.
func (t *translator) groupColumn(v rql.SelectExpr) (value columnValue, name string) {
	switch v := v.(type) {
	case *rql.Path:
		if t.isLoaded(v) {
			return t.fieldColumn(v)
		}
		return groupValue{t.groupField(v)}, t.relativePath(v)
	case *rql.Call:
		if v.Name == "key" {
			return t.keyColumn()
		}
		if kind, ok := t.aggregateKind(v); ok {
			return groupValue{t.aggregateField(v)}, t.aggregateColumnName(kind, v)
		}
		if t.findDeclaration(v) != nil {
			return t.callColumn(v)
		}
	case *rql.Facet, *rql.TimeSeries:
	case rql.Value:
		return t.constant(v), rql.FormatValue(v)
	}
	t.reject(v.Position(), "with group by, you cannot select document fields", "select keys, key(), count(), sum(), avg(), min() and max()")
	return nil, ""
}

// keyColumn returns the column for key(). If there are several keys, its value is an object with
// one field per key.
func (t *translator) keyColumn() (value columnValue, name string) {
	keys := t.requirements.GroupBy
	if len(keys) == 1 {
		return groupValue{keys[0].Name()}, keys[0].Path
	}
	names := make(groupKeys, len(keys))
	for i, k := range keys {
		names[i] = k.Name()
	}
	return names, "key()"
}

// groupValue is a column that holds one field of a reduce result.
type groupValue struct{ field string }

func (g groupValue) append(dst []byte, p *projector) ([]byte, bool, error) {
	v, ok := p.row.Document.Data.Root().Field(g.field)
	if !ok {
		return dst, false, nil
	}
	return v.AppendJSON(dst), true, nil
}

// groupKeys is a column that holds an object with several fields of a reduce result.
type groupKeys []string

func (g groupKeys) append(dst []byte, p *projector) ([]byte, bool, error) {
	dst = append(dst, '{')
	for i, name := range g {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(jsondoc.AppendString(dst, name), ':')
		if v, ok := p.row.Document.Data.Root().Field(name); ok {
			dst = v.AppendJSON(dst)
		} else {
			dst = append(dst, "null"...)
		}
	}
	return append(dst, '}'), true, nil
}
