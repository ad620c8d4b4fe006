package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// groupScope holds the names that the groups of a query have: keys, aggregates, the columns for them,
// and documents that keys refer to. A group is a row whose document is a reduce result.
type groupScope struct {
	pl         *planner
	keys       []groupKey
	aggregates []aggregate          // in the order of their first use
	columns    map[string]rql.Value // by name
	// loadsByKey tells for each item of the load clause whether all documents of a group load the same.
	loadsByKey []bool
}

// groupKey is a key of group by.
type groupKey struct {
	index.GroupKey
	name   string        // of its field in a reduce result
	label  string        // the default name of its column
	source binding.Field // in the documents
}

// aggregate is a call of count, sum, avg, min or max.
type aggregate struct {
	index.RequiredField
	argument binding.Field // in the documents; unused for a count
}

func (pl *planner) newGroupScope(q *rql.Query) *groupScope {
	g := &groupScope{pl: pl, columns: map[string]rql.Value{}}
	for _, k := range q.GroupBy {
		g.addKey(k, q.Select)
	}
	for _, load := range pl.loads {
		from := &load.from.Field
		g.loadsByKey = append(g.loadsByKey, load.ids != nil || g.findKey(from) != nil || from.Slot > 0 && g.loadsByKey[from.Slot-1])
	}
	if q.Select == nil {
		return g
	}
	for _, item := range q.Select.Items {
		if v, ok := item.Value.(rql.Value); ok && item.Alias != "" {
			g.columns[item.Alias] = v
		} else if kind, _ := pl.aggregateKind(item.Value); kind == index.Count {
			g.columns[index.RequiredField{Kind: kind}.Name()] = v // hides the sum of a field named Count
		}
	}
	for _, item := range q.Select.Items {
		if v, ok := item.Value.(rql.Value); ok && rql.IsField(v) && !pl.isDeclaredCall(v) {
			g.bind(v, binding.Output) // Conditions may refer to the selected aggregates by their fields.
		}
	}
	return g
}

// addKey adds a key, which may be the name of a column that selects a path.
func (g *groupScope) addKey(k rql.GroupKey, s *rql.Select) {
	pl, path := g.pl, k.Path
	if s != nil && len(path.Segments) == 1 {
		value, isColumn := pl.findColumn(s, path.Text())
		if column, isPath := value.(*rql.Path); isColumn && isPath && !pl.isStoredInsteadOfColumn(path, column) {
			path = column
		} else if isColumn && pl.isComputedColumn(value) && !pl.isStored(binding.Steps(path)) {
			pl.reject(path.Pos, "the column "+quote(path.Text())+" is computed, and cannot be a key",
				"group by a field, or compute the key in a map-reduce index")
		}
	}
	f := pl.bind(path, binding.Search)
	if f.IsWholeDocument() {
		pl.reject(path.Pos, path.Text()+" is the whole document", "name one of its fields: "+path.Text()+".Name")
	}
	key := groupKey{GroupKey: index.GroupKey{Path: indexPath(path, &f), Array: k.Array}, label: writtenName(path, &f), source: f}
	key.name = key.Name()
	g.keys = append(g.keys, key)
}

// isComputedColumn reports whether v, a result of findColumn, is neither a field nor an aggregate.
func (pl *planner) isComputedColumn(v rql.SelectExpr) bool {
	value, ok := v.(rql.Value)
	return ok && (!rql.IsField(value) || pl.isDeclaredCall(value))
}

// indexPath returns the path by which an auto-index, or a grouping without one, knows a field.
func indexPath(p *rql.Path, f *binding.Field) string {
	if f.Slot > 0 {
		return p.Text()
	}
	return f.Path.String()
}

func (g *groupScope) findKey(f *binding.Field) *groupKey {
	if i := slices.IndexFunc(g.keys, func(k groupKey) bool { return k.source.Equal(f) }); i >= 0 {
		return &g.keys[i]
	}
	return nil
}

// aggregateKind returns the kind of aggregate that v computes, or false if v is not a call of a
// built-in aggregate function. A declared function hides a built-in one.
func (pl *planner) aggregateKind(v rql.SelectExpr) (index.FieldKind, bool) {
	c, ok := v.(*rql.Call)
	if !ok || pl.isDeclared(c) {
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
		path := aggregateArgument(c)
		f.Path = writtenName(path, new(pl.scope.Bind(path, binding.Filter)))
	}
	if kind == index.Sum {
		return f.Path
	}
	return f.Name()
}

// ensureAggregate returns the field of a reduce result for an aggregate. argument is nil for a count.
func (g *groupScope) ensureAggregate(kind index.FieldKind, argument *rql.Path) binding.Field {
	a := aggregate{RequiredField: index.RequiredField{Kind: kind}}
	if argument != nil {
		a.argument = g.pl.scope.Bind(argument, binding.Filter)
		a.Path = indexPath(argument, &a.argument)
	}
	if !slices.ContainsFunc(g.aggregates, func(other aggregate) bool { return other.RequiredField == a.RequiredField }) {
		if len(g.aggregates) == fieldsMax {
			g.pl.fail(tooManyFieldsError())
			return binding.Named(a.Name())
		}
		g.aggregates = append(g.aggregates, a)
		g.pl.mention(&a.argument)
		g.pl.lintAggregate(kind, &a.argument)
	}
	return binding.Named(a.Name())
}

// bind returns the field of a group that v names. It returns false if v is a field of the documents.
func (g *groupScope) bind(v rql.Value, clause binding.Clause) (_ binding.Field, ok bool) {
	switch v := v.(type) {
	case *rql.Call:
		return g.bindCall(v)
	case *rql.Path:
		f := g.pl.scope.Bind(v, clause)
		if bound, ok := g.bindKey(&f); ok {
			return bound, true
		}
		return g.bindName(&f)
	}
	return binding.Field{}, false
}

func (g *groupScope) bindCall(c *rql.Call) (_ binding.Field, ok bool) {
	switch kind, isAggregate := g.pl.aggregateKind(c); {
	case isAggregate && kind == index.Count:
		return g.ensureAggregate(kind, nil), true
	case isAggregate:
		return g.ensureAggregate(kind, aggregateArgument(c)), true
	case c.Name == "key":
		return binding.Named(g.keys[0].name), true
	case c.Name == "id":
		f, ok := g.pl.scope.BindID(c)
		return f, ok && f.Slot > 0 && g.loadsByKey[f.Slot-1]
	}
	return binding.Field{}, false
}

// bindKey binds a field of the documents that is the same in a whole group. The alias of the from
// clause stands for the group itself.
func (g *groupScope) bindKey(f *binding.Field) (_ binding.Field, ok bool) {
	if key := g.findKey(f); key != nil {
		return binding.Named(key.name), true
	}
	if f.Slot > 0 {
		return *f, g.loadsByKey[f.Slot-1]
	}
	return *f, f.IsWholeDocument()
}

// bindName binds the name of a column, or a name that stands for an aggregate.
func (g *groupScope) bindName(f *binding.Field) (_ binding.Field, ok bool) {
	if f.Slot > 0 {
		return *f, false
	}
	switch column := g.columns[f.Label].(type) {
	case *rql.Call:
		if bound, ok := g.bindCall(column); ok {
			return bound, true
		}
	case *rql.Path:
		if bound, ok := g.bindKey(new(g.pl.scope.Bind(column, binding.Output))); ok {
			return bound, true
		}
	}
	for _, a := range g.aggregates {
		if a.Kind == index.Sum && a.argument.Equal(f) {
			return binding.Named(a.Name()), true
		}
	}
	if strings.EqualFold(f.Label, "count") {
		return g.ensureAggregate(index.Count, nil), true
	}
	isResultField := slices.ContainsFunc(g.aggregates, func(a aggregate) bool { return a.Name() == f.Label }) ||
		slices.ContainsFunc(g.keys, func(k groupKey) bool { return k.name == f.Label })
	return binding.Named(f.Label), isResultField
}

// mustBind is like bind, but rejects the fields of documents.
func (g *groupScope) mustBind(v rql.Value, clause binding.Clause) binding.Field {
	f, ok := g.bind(v, clause)
	call, isCall := v.(*rql.Call)
	switch {
	case !rql.IsField(v):
		g.pl.reject(v.Position(), "a condition must start with a field, not with "+rql.FormatValue(v), "swap the two sides")
	case isCall && call.Name == "id" && !ok:
		g.pl.reject(call.Pos, "group by results have no ID", "each result combines several documents")
	case isCall && call.Name == "key" && len(g.keys) > 1:
		g.pl.reject(call.Pos, "key() cannot be sorted or compared when there are several group by keys", "name one of the keys")
	case !ok:
		g.pl.reject(v.Position(), fmt.Sprintf("%s is neither a group by key nor an aggregate", rql.FormatValue(v)),
			"with group by, you can use its keys, count(), sum(), avg(), min() and max()")
	case f.Slot > 0:
		g.pl.mention(&f)
	}
	return f
}

// checkSlot rejects a field of a loaded document that differs between the documents of a group.
func (g *groupScope) checkSlot(p *rql.Path, f *binding.Field) {
	if f.Slot > 0 && !g.loadsByKey[f.Slot-1] {
		g.rejectLoad(p.Pos, g.pl.loads[f.Slot-1].alias)
	}
}

func (g *groupScope) rejectLoad(at rql.Pos, alias string) {
	g.pl.reject(at, "the documents of a group do not all load the same "+alias, "group by the field that it is loaded from")
}

// resultFields returns the names of the keys, the count and the other aggregates.
func (g *groupScope) resultFields() (names []string) {
	for i := range g.keys {
		names = append(names, g.keys[i].name)
	}
	names = append(names, index.RequiredField{Kind: index.Count}.Name())
	for i := range g.aggregates {
		names = append(names, g.aggregates[i].Name())
	}
	return names
}

// trimResult returns a reduce result without the fields that resultFields, if not nil, lacks.
func (p *Plan) trimResult(result jsondoc.Doc) (_ jsondoc.Doc, err error) {
	if p.resultFields == nil {
		return result, nil
	}
	trimmed := result
	for name := range result.Root().Fields() {
		if !slices.Contains(p.resultFields, name) && err == nil {
			trimmed, err = jsondoc.Remove(trimmed, []string{name})
		}
	}
	return trimmed, err
}

// isCountOrSum reports whether the named field of a reduce result is a count or a sum.
func (g *groupScope) isCountOrSum(name string) bool {
	return slices.ContainsFunc(g.aggregates, func(a aggregate) bool {
		return (a.Kind == index.Count || a.Kind == index.Sum) && a.Name() == name
	})
}

// column returns the value and the default name of a column.
func (g *groupScope) column(v rql.SelectExpr) (value columnValue, name string) {
	pl := g.pl
	switch v := v.(type) {
	case *rql.Path:
		f, written := g.mustBind(v, binding.Output), pl.scope.Bind(v, binding.Output)
		switch {
		case f.IsWholeDocument():
			return wholeDocument(f.Slot), v.Text()
		case f.Slot > 0:
			return &field{f}, f.Label
		case written.Slot > 0:
			return groupValue{f.Label}, written.Label
		}
		return groupValue{f.Label}, writtenName(v, &written)
	case *rql.Call:
		if kind, ok := pl.aggregateKind(v); ok {
			return groupValue{g.mustBind(v, binding.Output).Label}, pl.aggregateColumnName(kind, v)
		}
		if v.Name == "key" && !pl.isDeclared(v) {
			return g.keyColumn()
		}
		if _, isLoadedID := g.bindCall(v); isLoadedID || pl.isDeclared(v) {
			return pl.callColumn(v)
		}
	case *rql.Facet, *rql.TimeSeries:
	case rql.Value:
		return pl.constant(v), rql.FormatValue(v)
	}
	pl.reject(v.Position(), "with group by, you cannot select document fields", "select keys, key(), count(), sum(), avg(), min() and max()")
	return nil, ""
}

// keyColumn returns the column for key(). If there are several keys, its value is an object with
// one field per key.
func (g *groupScope) keyColumn() (value columnValue, name string) {
	if len(g.keys) == 1 {
		return groupValue{g.keys[0].name}, g.keys[0].label
	}
	return groupKeys(g.keys), "key()"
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

// groupKeys is a column that holds an object with the keys of a reduce result.
type groupKeys []groupKey

func (g groupKeys) append(dst []byte, p *projector) ([]byte, bool, error) {
	dst = append(dst, '{')
	for i := range g {
		if i > 0 {
			dst = append(dst, ',')
		}
		label := g[i].name
		if label == g[i].Path && g[i].source.Path.AsSize() == nil && g[i].source.Written.AsSize() != nil {
			label = g[i].label // a size, under the name that the query gives it
		}
		dst = append(jsondoc.AppendString(dst, label), ':')
		v, _ := p.row.Document.Data.Root().Field(g[i].name)
		dst = v.AppendJSON(dst)
	}
	return append(dst, '}'), true, nil
}
