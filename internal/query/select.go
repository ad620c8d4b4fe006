package query

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// selection is the plan of a select clause. A nil selection returns rows unchanged.
type selection struct {
	distinct            bool
	columns             []column
	isPlainObject       bool     // see planPlainObject
	plainText           string   // the text of such an object
	program             *program // computes the whole row, or the columns that call declared functions
	programBuildsRow    bool     // a result that is not an object goes into columns[0], if any
	wantsCustomMetadata bool     // "select @metadata" adds the document's custom metadata to the row
	columnIsRow         bool     // the only column is a time series, whose result becomes the row
}

// column is one property of a projected row.
type column struct {
	name  string
	label []byte // the name as a JSON string, followed by a colon
	value columnValue
}

// columnValue computes the value of a column.
type columnValue interface {
	// append appends the value for p's current row as JSON. If there is no value, it appends
	// nothing and returns false.
	append(dst []byte, p *projector) ([]byte, bool, error)
}

// planSelect plans the select clause. It returns nil if rows are returned unchanged, as for select *
// or the bare alias. Whole documents are already unique, so distinct has no effect in that case.
func (pl *planner) planSelect(s *rql.Select) *selection {
	switch {
	case s == nil:
		return nil
	case s.Object != nil:
		sel := pl.planObject(s.Object)
		sel.distinct = s.Distinct
		return sel
	case s.All, len(s.Items) == 1 && s.Items[0].Alias == "" && pl.isAlias(s.Items[0].Value) && !pl.groupsLoadSource():
		return nil
	}
	sel := &selection{distinct: s.Distinct}
	for i := range s.Items {
		pl.addColumn(sel, &s.Items[i])
	}
	pl.planCalls(sel, s.Items)
	if len(sel.columns) == 1 && s.Items[0].Alias == "" {
		_, sel.columnIsRow = sel.columns[0].value.(*seriesCall)
	}
	return sel
}

func (pl *planner) addColumn(sel *selection, item *rql.SelectItem) {
	value, name := pl.planColumn(item)
	if item.Alias != "" {
		name = item.Alias
	}
	if sel.hasColumn(name) && item.Alias == "" { // "select c.Name, e.Name" yields Name and e.Name
		if path, ok := item.Value.(*rql.Path); ok {
			name = path.Text()
		}
	}
	switch {
	case pl.err != nil:
		return
	case sel.hasColumn(name):
		pl.reject(item.Pos, "duplicate column "+quote(name), "rename one of them with as")
	case name == metadataName && isWholeMetadata(value):
		sel.wantsCustomMetadata = true
		return
	case name == metadataName:
		pl.reject(item.Pos, "@metadata is reserved and cannot be a column name", "rename the column with as")
	}
	sel.columns = append(sel.columns, column{name, append(jsondoc.AppendString(nil, name), ':'), value})
}

func isWholeMetadata(v columnValue) bool {
	f, ok := v.(*field)
	return ok && f.Slot == 0 && f.IsMetadata() && len(f.Path) == 1
}

// SeriesFields returns the names of the columns that hold time series results. Clients need them in
// the response.
func (r *Result) SeriesFields() []string {
	var names []string
	if sel := r.plan.selection; sel != nil && !sel.columnIsRow {
		for i := range sel.columns {
			if _, ok := sel.columns[i].value.(*seriesCall); ok {
				names = append(names, sel.columns[i].name)
			}
		}
	}
	return names
}

// hasWholeRow reports whether a column is the row itself, or names its field without the planner.
func (sel *selection) hasWholeRow() bool {
	return sel.isPlainObject || slices.ContainsFunc(sel.columns, func(c column) bool {
		slot, ok := c.value.(wholeDocument)
		return ok && slot == 0
	})
}

func (sel *selection) hasColumn(name string) bool {
	for i := range sel.columns {
		if sel.columns[i].name == name {
			return true
		}
	}
	return false
}

// planColumn returns the value and the default name of a column.
func (pl *planner) planColumn(item *rql.SelectItem) (value columnValue, name string) {
	if pl.groups != nil {
		return pl.groups.column(item.Value)
	}
	if v, _ := item.Value.(rql.Value); isExpressionColumn(v) {
		return computedColumn{pl.compileExpression(v, pl.projectingBinder())}, rql.FormatValue(v)
	}
	switch v := item.Value.(type) {
	case *rql.Path:
		value, name = pl.fieldColumn(v)
		if pl.isStringConstant(item, v) {
			return constant(jsondoc.AppendString(nil, v.Text())), name
		}
		return value, name
	case *rql.Call:
		return pl.callColumn(v)
	case *rql.TimeSeries:
		s := pl.planSeries(v, nil)
		return &seriesCall{series: s}, s.name
	case rql.Value:
		return pl.constant(v), strings.TrimPrefix(rql.FormatValue(v), "$")
	}
	return nil, ""
}

// isStringConstant reports whether a column is a string that the .NET client has written in double
// quotes. It is a field if the source has that field, or if that cannot be known.
func (pl *planner) isStringConstant(item *rql.SelectItem, p *rql.Path) bool {
	if !item.IsDoubleQuoted || pl.isSubscription {
		return false
	}
	f := pl.scope.Bind(p, binding.Output)
	return f.Slot == 0 && !f.IsMetadata() && !pl.isStored(f.Path) && !pl.isStored(fieldpath.Path{{Name: p.Text()}})
}

func (pl *planner) fieldColumn(p *rql.Path) (value columnValue, name string) {
	f := pl.resolveField(p)
	if f.IsWholeDocument() {
		return wholeDocument(f.Slot), p.Text()
	}
	return &f, f.Label
}

func (pl *planner) callColumn(c *rql.Call) (value columnValue, name string) {
	switch c.Name {
	case "id":
		if len(c.Args) == 0 {
			return documentID(0), "id()"
		}
		if f, ok := pl.scope.BindID(c); ok {
			return documentID(f.Slot), rql.FormatValue(c)
		}
		pl.reject(c.Args[0].Position(), "id() works only on documents", "write id(), or pass it an alias from the from or load clause")
	case "counter":
		return pl.counterColumn(c)
	case "cmpxchg":
		return pl.compareExchangeColumn(c)
	}
	d := pl.findDeclaration(c)
	if d == nil {
		pl.reject(c.Pos, c.Name+"() requires a group by clause", "add group by, or compute the value for each document with select { … }")
		return nil, ""
	}
	if d.TimeSeries != nil {
		return pl.planSeriesCall(c, d), c.Name
	}
	pl.selectCalls = append(pl.selectCalls, c)
	return scriptColumn(len(pl.selectCalls) - 1), c.Name
}

// constant is the JSON text of a value that is the same for every row.
type constant []byte

func (c constant) append(dst []byte, _ *projector) ([]byte, bool, error) {
	return append(dst, c...), true, nil
}

// constant returns the value of a literal or a parameter.
func (pl *planner) constant(v rql.Value) constant {
	switch v := v.(type) {
	case *rql.StringLit:
		return jsondoc.AppendString(nil, v.Text)
	case *rql.NumberLit:
		text := strings.ReplaceAll(v.Text, "_", "")
		doc, err := jsondoc.Parse([]byte(text))
		if err != nil { // unlike JSON, RQL allows leading zeros: 007
			f, _ := v.Float64()
			return appendNumber(nil, f)
		}
		return constant(doc.Text())
	case *rql.BoolLit:
		if v.Value {
			return constant("true")
		}
		return constant("false")
	case *rql.Param:
		value, err := pl.params.get(v)
		if err != nil {
			pl.fail(err)
		}
		return value.AppendJSON(nil)
	}
	return constant("null")
}
