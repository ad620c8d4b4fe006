package query

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// lookup is the part of a plan that an index evaluates in place of the document store.
type lookup struct {
	hasVectorSearch bool
	query           inverted.Query
	order           []inverted.Order
	// sorters holds the custom sorters of the inverted.ByKey orderings, by index in lookup.order.
	sorters       map[int]sorter
	requirements  *index.Requirements // what an auto-index must provide; nil if the query names its index
	queriedFields []queriedField      // the fields that the named index must have
	// validatedFields lists the spatial and vector fields, for which documents can have invalid values.
	validatedFields []string
	// summaries holds the facets and suggestions of the select clause. If there are any, they are
	// the only rows of the result, and order does not apply.
	summaries []summary
	// officialClientErr is set if the query is valid, but official clients expect it to be rejected.
	officialClientErr error
}

// planLookup translates a condition and an order into an index query, and collects the fields that
// they use.
func (pl *planner) planLookup(q *rql.Query, where rql.Condition, order []rql.OrderItem) *lookup {
	t := &translator{planner: pl}
	pl.lookupTranslator = t
	t.namesAutoIndex = pl.namesIndex &&
		strings.HasPrefix(unicode15.ToLower(q.From.Name), unicode15.ToLower(index.AutoPrefix)) &&
		!strings.Contains(q.From.Name, "ReducedBy")
	if !pl.namesIndex {
		t.requirements = &index.Requirements{Collection: q.From.Name, Analyzer: pl.env.SearchAnalyzer}
	}
	if t.isGrouped() {
		for _, k := range pl.groups.keys {
			t.requirements.GroupBy = append(t.requirements.GroupBy, k.GroupKey)
		}
		for _, a := range pl.groups.aggregates {
			t.require(a.RequiredField)
		}
	}
	l := &lookup{query: inverted.All{}, requirements: t.requirements}
	if where != nil {
		l.query = t.translateCondition(where)
	}
	if l.summaries = t.planSummaries(q); l.summaries == nil {
		l.order, l.sorters = t.translateOrder(order), t.sorters
	}
	l.queriedFields, l.validatedFields = t.queriedFields, t.validatedFields
	l.hasVectorSearch = t.hasVectorSearch
	l.officialClientErr = t.officialClientErr
	return l
}

// translator translates RQL conditions and orderings into the queries and orderings of package
// inverted. If the query names its index, requirements is nil and the fields that the query uses
// are collected in queried. Otherwise they are collected in requirements, for an auto-index.
type translator struct {
	*planner
	requirements    *index.Requirements
	queriedFields   []queriedField
	validatedFields []string
	exact           bool // inside exact(…)
	hasVectorSearch bool
	// namesAutoIndex is set if the query names an auto-index that does not group (its name lacks
	// "ReducedBy"). Such an index has a separate field for each way in which a path is queried.
	namesAutoIndex    bool
	officialClientErr error // see lookup.officialClientErr

	sorters map[int]sorter
}

func (t *translator) isGrouped() bool { return t.groups != nil }

// operandField returns the index field name for the left side of an operator.
func (t *translator) operandField(v rql.Value) string {
	switch v := v.(type) {
	case *rql.Path:
		return t.indexField(v, t.comparisonKind())
	case *rql.Call:
		t.rejectDeclaredFunction(v)
		switch v.Name {
		case "id":
			t.checkID(v)
			return inverted.FieldID
		case "key", "count", "sum", "avg", "min", "max", "median", "percentile":
			return t.aggregateField(v)
		}
		t.reject(v.Pos, v.Name+"() cannot be the left side of a comparison", "it is a value: put it on the right side of the operator")
	default:
		t.reject(v.Position(), "a condition must start with a field, not with "+rql.FormatValue(v), "swap the two sides")
	}
	return ""
}

// aggregateField returns the name of key() or of an aggregate in a reduce result.
func (t *translator) aggregateField(c *rql.Call) string {
	if !t.isGrouped() {
		t.fail(requiresGroupByError(c))
		return ""
	}
	return t.groups.mustBind(c, binding.Search).Label
}

func (t *translator) comparisonKind() index.FieldKind {
	if t.exact {
		return index.Exact
	}
	return index.Plain
}

// rejectDeclaredFunction rejects c if it calls a declared function, which an index cannot evaluate.
func (t *translator) rejectDeclaredFunction(c *rql.Call) {
	if t.isDeclared(c) {
		t.reject(c.Pos, fmt.Sprintf("the function %s() is not supported in index queries", c.Name),
			"use it in a filter clause, or compute its value in an index")
	}
}

// checkID rejects id() of anything but the queried document, and any id() in a query with group by.
func (t *translator) checkID(c *rql.Call) {
	switch {
	case !t.isID(c):
		t.reject(c.Args[0].Position(), fmt.Sprintf("%s is not the alias of the from clause", rql.FormatValue(c.Args[0])),
			"id() is the id of the document itself")
	case t.isGrouped():
		t.reject(c.Pos, "group by results have no ID", "each result combines several documents")
	}
}

// indexField returns the index field name for p, and records that the query uses the field.
func (t *translator) indexField(p *rql.Path, kind index.FieldKind) string {
	switch {
	case t.isAlias(p):
		t.reject(p.Pos, p.Text()+" is the whole document", "name one of its fields: "+p.Text()+".Name")
		return ""
	case t.isGrouped():
		f := t.groups.mustBind(p, binding.Search)
		t.checkIndexable(p, &f)
		return f.Label
	}
	path := t.indexedPath(p)
	if t.requirements != nil {
		return t.require(index.RequiredField{Kind: kind, Path: path})
	}
	if t.namesAutoIndex {
		path = index.RequiredField{Kind: kind, Path: path}.Name()
	}
	t.queriedFields = append(t.queriedFields, queriedField{Pos: p.Pos, name: path})
	return path
}

// indexedPath returns the path by which an auto-index knows p, or the name of a field of the index
// that the query names.
func (t *translator) indexedPath(p *rql.Path) string {
	f := t.scope.Bind(p, binding.Search)
	t.checkIndexable(p, &f)
	if t.requirements == nil {
		return writtenName(p, &f)
	}
	// Hints cover the fields of the index anyway, apart from names with @, but not how they were written.
	if last := len(f.Path) - 1; f.HidesAlias || last >= 0 && (f.Path[last] != f.Written[last] || strings.HasPrefix(f.Path[0].Name, "@")) {
		t.mention(&f)
	}
	return f.Path.String()
}

func (pl *planner) checkIndexable(p *rql.Path, f *binding.Field) {
	if !f.IsIndexable() {
		pl.reject(p.Pos, "this function needs an index, which cannot hold "+p.Text(),
			"define an index that loads the document, and query its field")
	}
}

// writtenName returns the name of p as the query has it, without the alias of the from clause.
func (t *translator) writtenName(p *rql.Path) string {
	return writtenName(p, new(t.scope.Bind(p, binding.Search)))
}

func tooManyFieldsError() error {
	return fault.Errorf(fault.TooLarge, "the query uses more than %d fields, which exceeds the limits of an auto-index", fieldsMax)
}

// require adds f to the index requirements, unless it is already there, and returns its name.
func (t *translator) require(f index.RequiredField) string {
	name := f.Name()
	for i := range t.requirements.Fields {
		if existing := &t.requirements.Fields[i]; existing.Name() == name {
			existing.Positions = existing.Positions || f.Positions
			existing.Suggestions = existing.Suggestions || f.Suggestions
			return name
		}
	}
	switch {
	case len(t.requirements.Fields) == fieldsMax:
		t.fail(tooManyFieldsError())
	case len(name) > inverted.FieldNameBytesMax:
		t.fail(fault.Errorf(fault.TooLarge,
			"the query uses a field whose name has %d bytes, more than %d, which exceeds the limits of an auto-index",
			len(name), inverted.FieldNameBytesMax))
	default:
		t.requirements.Fields = append(t.requirements.Fields, f)
		if f.Kind == index.Point || f.Kind == index.WKT || f.Kind == index.Vector {
			t.validatedFields = append(t.validatedFields, name)
		}
	}
	return name
}
