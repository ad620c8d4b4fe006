package query

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/expr"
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
	// sourceKey is the key id() of the source, or nil. With it, each group loads its source document
	// into sourceSlot, which follows the slots of the load clause.
	sourceKey  *groupKey
	sourceSlot int
	// isInColumn is set while the expression of a column is compiled, which cannot refer to computed columns.
	isInColumn bool
	compiled   map[rql.Value]*expr.Expr // see compileColumn
}

// groupKey is a key of group by.
type groupKey struct {
	index.GroupKey
	name     string        // of its field in a reduce result
	label    string        // the default name of its column
	source   binding.Field // in the documents; zero for a key that is not a path
	computed rql.Value     // set for a key that no index can have, and that does not expand arrays
}

// aggregate is a call of an aggregate function.
type aggregate struct {
	index.RequiredField
	argument binding.Field // in the documents; unused for a count
	name     string        // of its field in a reduce result
	call     *rql.Call     // set instead of RequiredField and argument if no index can keep the aggregate
}

func (pl *planner) newGroupScope(q *rql.Query) *groupScope {
	g := &groupScope{pl: pl, columns: map[string]rql.Value{}, compiled: map[rql.Value]*expr.Expr{}}
	for _, k := range q.GroupBy {
		g.addKey(k, q.Select)
	}
	if g.sourceKey = g.findSourceIDKey(); g.sourceKey != nil {
		g.sourceSlot = len(pl.loads) + 1
	}
	for i, load := range pl.loads {
		from := &load.from.Field
		followsKey := load.ids != nil || g.findKey(from) != nil || from.Slot > 0 && g.loadsByKey[from.Slot-1]
		g.loadsByKey = append(g.loadsByKey, load.kind == rql.Load && followsKey || g.findIDKey(i+1) != nil)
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
		if v, ok := item.Value.(rql.Value); ok && rql.IsField(v) {
			g.bind(v, binding.Output) // Conditions may refer to the selected aggregates by their fields.
		}
	}
	return g
}

// addKey adds a key, which may be the name of a column.
func (g *groupScope) addKey(k rql.GroupKey, s *rql.Select) {
	pl, v := g.pl, k.Computed
	if v == nil {
		v = pl.resolveKeyName(k.Path, s)
	}
	key := groupKey{computed: v, label: rql.FormatValue(v)}
	if path, ok := v.(*rql.Path); ok {
		f := pl.bind(path, binding.Search)
		if pl.isWholeDocument(&f) {
			pl.reject(path.Pos, path.Text()+" is the whole document", "name one of its fields: "+path.Text()+".Name")
		}
		key = groupKey{Path: indexPath(path, &f), Array: k.Array, label: writtenName(path, &f), source: f}
		if key.name = key.Name(); f.Path.HasPosition() {
			key.computed, key.name = v, key.label
		}
	} else {
		key.name = pl.canonicalText(v)
	}
	if rql.ContainsValue(v, rql.IsAggregate) {
		pl.reject(k.Pos, "a key cannot contain an aggregate", "test aggregates with having")
	}
	for i := range g.keys {
		if other := &g.keys[i]; other.name == key.name && other.source.Equal(&key.source) {
			return
		} else if other.name == key.name {
			key.name = "key(" + key.name + ")"
		}
	}
	g.keys = append(g.keys, key)
}

// resolveKeyName returns the value of the column that a key names, or the key itself.
func (pl *planner) resolveKeyName(path *rql.Path, s *rql.Select) rql.Value {
	if s == nil || len(path.Segments) > 1 {
		return path
	}
	column, isColumn := pl.findColumn(s, path.Text())
	value, isValue := column.(rql.Value)
	switch {
	case !isColumn, !isValue, rql.ContainsValue(value, rql.IsAggregate), rql.ContainsValue(value, isKeyCall):
	case !pl.isStoredInsteadOfColumn(path, value):
		return value
	}
	return path
}

func isKeyCall(v rql.SelectExpr) bool { return rql.IsCall(v, "key") }

// isWholeDocument reports whether f is the alias of a document, and not of an item.
func (pl *planner) isWholeDocument(f *binding.Field) bool {
	return f.IsWholeDocument() && (f.Slot == 0 || pl.loads[f.Slot-1].kind != rql.Unnest)
}

// indexPath returns the path by which an auto-index, or a grouping without one, knows a field.
func indexPath(p *rql.Path, f *binding.Field) string {
	if f.Slot > 0 {
		return p.Text()
	}
	return f.Path.String()
}

func (g *groupScope) findKey(f *binding.Field) *groupKey {
	if i := slices.IndexFunc(g.keys, func(k groupKey) bool { return k.Path != "" && k.source.Equal(f) }); i >= 0 {
		return &g.keys[i]
	}
	return nil
}

// aggregateKind returns the kind of aggregate that v computes, or false if v is not an aggregate that an
// index can keep. A declared function hides a built-in one.
func (pl *planner) aggregateKind(v rql.SelectExpr) (index.FieldKind, bool) {
	c, ok := v.(*rql.Call)
	if !ok || c.IsDeclared {
		return index.Plain, false
	}
	if len(c.Args) > 0 {
		if path := aggregateArgument(c); path == nil || c.Name == "count" || binding.Steps(path).HasPosition() {
			return index.Plain, false
		}
	}
	return index.AggregateKind(c.Name)
}

// aggregateArgument returns the first argument of c if that is a path, and otherwise nil.
func aggregateArgument(c *rql.Call) *rql.Path {
	path, _ := c.Args[0].(*rql.Path)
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
	a := aggregate{Kind: kind}
	if argument != nil {
		clause := binding.Filter
		if len(g.keys) == 0 {
			clause = binding.Output
		}
		a.argument = g.pl.scope.Bind(argument, clause)
		a.Path = indexPath(argument, &a.argument)
	}
	a.name = a.Name()
	return g.addAggregate(&a)
}

// addAggregate adds a unless the groups have it already, and returns its field.
func (g *groupScope) addAggregate(a *aggregate) binding.Field {
	for i := range g.aggregates {
		if other := &g.aggregates[i]; other.name == a.name {
			if other.argument.Slot == a.argument.Slot && other.argument.LiteralName() == a.argument.LiteralName() {
				return binding.Named(a.name)
			}
			a.name += "'"
		}
	}
	if len(g.aggregates) == fieldsMax && len(g.keys) > 0 {
		g.pl.fail(tooManyFieldsError())
		return binding.Named(a.name)
	}
	g.aggregates = append(g.aggregates, *a)
	g.pl.mention(&a.argument)
	g.pl.lintAggregate(a.Kind, &a.argument)
	return binding.Named(a.name)
}

// bind returns the field of a group that v names. It returns false if v is a field of the documents.
func (g *groupScope) bind(v rql.Value, clause binding.Clause) (_ binding.Field, ok bool) {
	if key := g.findComputedKey(v); key != nil {
		return binding.Named(key.name), true
	}
	switch v := v.(type) {
	case *rql.Call:
		return g.bindCall(v)
	case *rql.Path:
		return g.bindPath(v, clause)
	}
	return binding.Field{}, false
}

func (g *groupScope) bindPath(p *rql.Path, clause binding.Clause) (_ binding.Field, ok bool) {
	f := g.pl.scope.Bind(p, clause)
	// RavenDB's clients put the source's alias before the name of a column too, but never join or group by id().
	hasAlias := len(binding.Steps(p)) > len(f.Written)
	isDocumentField := hasAlias && (g.pl.scope.JoinSlots != nil || g.sourceKey != nil)
	if !isDocumentField && !f.IsWholeDocument() && g.findKey(&f) == nil {
		if bound, ok := g.bindName(&f); ok {
			return bound, true
		}
	}
	return g.bindKey(&f)
}

func (g *groupScope) bindCall(c *rql.Call) (_ binding.Field, ok bool) {
	switch kind, isAggregate := g.pl.aggregateKind(c); {
	case isAggregate && kind == index.Count:
		return g.ensureAggregate(kind, nil), true
	case isAggregate:
		return g.ensureAggregate(kind, aggregateArgument(c)), true
	case rql.IsAggregate(c):
		return g.addAggregate(&aggregate{name: g.pl.canonicalText(c), call: c}), true
	case c.Name == "key" && len(g.keys) > 0:
		return binding.Named(g.keys[0].name), true
	case c.Name == "id":
		f, ok := g.pl.scope.BindID(c)
		return f, ok && f.Slot > 0 && g.loadsByKey[f.Slot-1]
	}
	return binding.Field{}, false
}

// bindKey binds a field of the documents that is the same in a whole group. The alias of the from
// clause stands for the group itself, unless a group has only one source document.
func (g *groupScope) bindKey(f *binding.Field) (_ binding.Field, ok bool) {
	if key := g.findKey(f); key != nil {
		return binding.Named(key.name), true
	}
	if f.Slot > 0 {
		return *f, g.loadsByKey[f.Slot-1]
	}
	return g.inGroups(*f), g.sourceKey != nil || f.IsWholeDocument() && len(g.keys) > 0
}

// groupsLoadSource reports whether the rows are groups whose source alias names a loaded document.
func (pl *planner) groupsLoadSource() bool { return pl.groups != nil && pl.groups.sourceKey != nil }

// inGroups returns the field of a group that reads the same document as f does in the grouped rows.
func (g *groupScope) inGroups(f binding.Field) binding.Field {
	f.Slot = cmp.Or(f.Slot, g.sourceSlot)
	return f
}

// inDocuments is the inverse of inGroups.
func (g *groupScope) inDocuments(f binding.Field) binding.Field {
	if f.Slot == g.sourceSlot {
		f.Slot = 0
	}
	return f
}

// bindName binds the name of a column, or a name that stands for an aggregate.
func (g *groupScope) bindName(f *binding.Field) (_ binding.Field, ok bool) {
	if f.Slot > 0 {
		return *f, false
	}
	switch column := g.columns[f.Label].(type) {
	case *rql.Call, *rql.Case:
		// In a column, the name may be the field from which a key is computed.
		if bound, ok := g.bind(column, binding.Output); ok && !(g.isInColumn && rql.IsComputed(column)) {
			return bound, true
		}
	case *rql.Path:
		if bound, ok := g.bindKey(new(g.pl.scope.Bind(column, binding.Output))); ok {
			return bound, true
		}
	}
	isCount := strings.EqualFold(f.Label, "count")
	if g.sourceKey != nil && !isCount { // The source's fields keep their meaning, whatever is summed.
		return *f, false
	}
	for _, a := range g.aggregates {
		if a.Kind == index.Sum && a.argument.Equal(f) && !g.isInColumn {
			return binding.Named(a.name), true
		}
	}
	if isCount {
		return g.ensureAggregate(index.Count, nil), true
	}
	isResultField := slices.ContainsFunc(g.aggregates, func(a aggregate) bool { return a.name == f.Label }) ||
		slices.ContainsFunc(g.keys, func(k groupKey) bool { return k.name == f.Label })
	return binding.Named(f.Label), isResultField
}

// mustBind is like bind, but rejects the fields of documents.
func (g *groupScope) mustBind(v rql.Value, clause binding.Clause) binding.Field {
	f, ok := g.bind(v, clause)
	call, isCall := v.(*rql.Call)
	switch {
	case !ok && len(g.keys) == 0:
		g.pl.reject(v.Position(), "without group by, aggregates cannot be combined with other columns", "group by this field, or remove it")
	case !rql.IsField(v):
		g.pl.reject(v.Position(), "a condition must start with a field, not with "+rql.FormatValue(v), "swap the two sides")
	case isCall && call.Name == "id" && !ok:
		g.pl.reject(call.Pos, "group by results have no ID", "each result combines several documents")
	case isCall && call.Name == "key" && len(g.keys) > 1:
		g.pl.reject(call.Pos, "key() cannot be sorted or compared when there are several group by keys", "name one of the keys")
	case !ok:
		g.pl.reject(v.Position(), fmt.Sprintf("%s is neither a group by key nor an aggregate", rql.FormatValue(v)),
			"add it to group by, or use it in an aggregate such as sum() or max()")
	case f.Slot > 0:
		g.pl.mention(new(g.inDocuments(f)))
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
		names = append(names, g.aggregates[i].name)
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
		return (a.Kind == index.Count || a.Kind == index.Sum) && a.name == name
	})
}

// column returns the value and the default name of a column.
func (g *groupScope) column(v rql.SelectExpr) (value columnValue, name string) {
	pl := g.pl
	if e, ok := v.(rql.Value); ok && g.findComputedKey(e) != nil {
		return groupValue{g.findComputedKey(e).name}, rql.FormatValue(e)
	} else if isExpressionColumn(v) {
		return computedColumn{g.compileColumn(e)}, rql.FormatValue(e)
	}
	switch v := v.(type) {
	case *rql.Path:
		f, written := g.mustBind(v, binding.Output), pl.scope.Bind(v, binding.Output)
		switch {
		case f.IsWholeDocument():
			return wholeDocument(f.Slot), v.Text()
		case f.Slot > 0 && written.Slot == 0:
			return &field{f}, writtenName(v, &written)
		case f.Slot > 0:
			return &field{f}, f.Label
		case written.Slot > 0:
			return groupValue{f.Label}, cmp.Or(written.Label, v.Text())
		}
		return groupValue{f.Label}, writtenName(v, &written)
	case *rql.Call:
		if kind, ok := pl.aggregateKind(v); ok {
			return groupValue{g.mustBind(v, binding.Output).Label}, pl.aggregateColumnName(kind, v)
		}
		if rql.IsAggregate(v) || len(g.keys) == 0 && !v.IsDeclared {
			return groupValue{g.mustBind(v, binding.Output).Label}, rql.FormatValue(v)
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
