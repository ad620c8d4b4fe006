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
			if v.Name == "count" || v.Name == "sum" {
				t.aggregateField(v)
			}
		case *rql.Path:
			if !t.isLoaded(v) {
				t.groupField(v)
			}
		}
	}
}

// aggregateField returns the name that key(), count() or sum(field) has in a reduce result. It adds
// a count or a sum to the index requirements.
func (t *translator) aggregateField(c *rql.Call) string {
	switch {
	case !t.isGrouped():
		t.reject(c.Pos, c.Name+"() requires a group by clause", "add group by, or use the field names of a map-reduce index")
	case c.Name == "count":
		return t.require(index.RequiredField{Kind: index.Count})
	case c.Name == "sum":
		if path, ok := c.Args[0].(*rql.Path); ok {
			return t.require(index.RequiredField{Kind: index.Sum, Path: t.relativePath(path)})
		}
	case len(t.requirements.GroupBy) > 1:
		t.reject(c.Pos, "key() cannot be sorted or compared when there are several group by keys", "name one of the keys")
	default:
		return t.requirements.GroupBy[0].Name()
	}
	return ""
}

// isAggregate reports whether the named field of a reduce result is a count or a sum.
func (t *translator) isAggregate(name string) bool {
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
	if c, ok := t.aliases[path].(*rql.Call); ok && (c.Name == "count" || c.Name == "sum" || c.Name == "key") {
		return t.aggregateField(c)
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
		"with group by, you can use its keys, count() and sum(field)")
	return ""
}

// groupColumn returns the value and the default name of a column in a query with group by.
func (t *translator) groupColumn(v rql.Selected) (value columnValue, name string) {
	switch v := v.(type) {
	case *rql.Path:
		if t.isLoaded(v) {
			return t.fieldColumn(v)
		}
		return groupValue{t.groupField(v)}, t.relativePath(v)
	case *rql.Call:
		switch v.Name {
		case "key":
			return t.keyColumn()
		case "count":
			return groupValue{t.aggregateField(v)}, "Count"
		case "sum":
			value = groupValue{t.aggregateField(v)}
			if path, ok := v.Args[0].(*rql.Path); ok {
				name = t.relativePath(path)
			}
			return value, name
		}
		if t.findDeclaration(v) != nil {
			return t.callColumn(v)
		}
	case *rql.Facet, *rql.TimeSeries:
	case rql.Value:
		return t.constant(v), rql.FormatValue(v)
	}
	t.reject(v.Position(), "with group by, you cannot select document fields", "select keys, key(), count() and sum(field)")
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
