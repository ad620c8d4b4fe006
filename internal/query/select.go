package query

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// selection is the plan of a select clause. A nil selection returns rows unchanged.
type selection struct {
	distinct     bool
	readsRelated bool // reads more than the row's document: counters, time series or other documents
	columns      []column
	plain        bool     // a plain JavaScript object literal, which never reads stored fields
	program      *program // computes the columns that call declared functions
	object       bool     // the program builds the whole row; columns only names a result that is not an object
	metadata     bool     // select @metadata: the row's metadata includes the document's custom metadata
	flat         bool     // the only column is an object, which becomes the row itself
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
func (b *planner) planSelect(s *rql.Select) *selection {
	switch {
	case s == nil:
		return nil
	case s.Object != nil:
		sel := b.planObject(s.Object)
		sel.distinct, sel.readsRelated = s.Distinct, b.readsRelated
		return sel
	case s.All || len(s.Items) == 1 && s.Items[0].Alias == "" && b.isAlias(s.Items[0].Value):
		return nil
	}
	sel := &selection{distinct: s.Distinct}
	for i := range s.Items {
		b.addColumn(sel, &s.Items[i])
	}
	b.planCalls(sel, s.Items)
	if len(sel.columns) == 1 && s.Items[0].Alias == "" {
		_, sel.flat = sel.columns[0].value.(*seriesCall)
	}
	sel.readsRelated = b.readsRelated
	return sel
}

func (b *planner) addColumn(sel *selection, item *rql.SelectItem) {
	value, name := b.columnOf(item)
	if item.Alias != "" {
		name = item.Alias
	}
	if sel.has(name) && item.Alias == "" { // in c.Name, e.Name the second column keeps its alias prefix
		if path, ok := item.Value.(*rql.Path); ok {
			name = path.Text()
		}
	}
	switch {
	case b.err != nil:
		return
	case sel.has(name):
		b.reject(item.Pos, "a second column "+quoted(name), "rename one of them with as")
	case name == metadataName && isWholeMetadata(value):
		sel.metadata = true
		return
	case name == metadataName:
		b.reject(item.Pos, "@metadata is reserved and cannot be a column name", "rename the column with as")
	}
	sel.columns = append(sel.columns, column{name, append(jsondoc.AppendString(nil, name), ':'), value})
}

func isWholeMetadata(v columnValue) bool {
	f, ok := v.(*field)
	return ok && f.source == 0 && f.isMetadata() && len(f.steps) == 1
}

// SeriesFields returns the names of the columns that hold time series results. Clients need them in
// the response.
func (r *Result) SeriesFields() []string {
	var names []string
	if sel := r.plan.selection; sel != nil && !sel.flat {
		for i := range sel.columns {
			if _, ok := sel.columns[i].value.(*seriesCall); ok {
				names = append(names, sel.columns[i].name)
			}
		}
	}
	return names
}

func (sel *selection) has(name string) bool {
	for i := range sel.columns {
		if sel.columns[i].name == name {
			return true
		}
	}
	return false
}

// planColumn returns the value and the default name of a column.
func (b *planner) columnOf(item *rql.SelectItem) (value columnValue, name string) {
	if b.group != nil {
		return b.group.column(item.Value)
	}
	switch v := item.Value.(type) {
	case *rql.Path:
		return b.fieldColumn(v)
	case *rql.Call:
		return b.callColumn(v)
	case *rql.TimeSeries:
		s := b.planSeries(v, nil)
		return &seriesCall{series: s}, s.name
	case rql.Value:
		return b.constant(v), strings.TrimPrefix(rql.FormatValue(v), "$")
	}
	return nil, ""
}

func (b *planner) fieldColumn(p *rql.Path) (value columnValue, name string) {
	f := b.field(p)
	if len(f.steps) == 0 {
		return wholeDocument(f.source), p.Text()
	}
	return &f, f.text()
}

func (b *planner) callColumn(c *rql.Call) (value columnValue, name string) {
	switch c.Name {
	case "id":
		if len(c.Args) == 0 {
			return documentID(0), "id()"
		}
		path, _ := c.Args[0].(*rql.Path)
		if f := b.field(path); len(f.steps) == 0 {
			return documentID(f.source), rql.FormatValue(c)
		}
		b.reject(c.Args[0].Position(), "id() works only on documents", "write id() or the alias of from or load in it")
	case "counter":
		return b.counterColumn(c)
	case "cmpxchg":
		return b.compareExchangeColumn(c)
	}
	d := b.declared(c)
	if d == nil {
		b.reject(c.Pos, c.Name+"() requires a group by clause", "add group by, or compute the value for each document with select { … }")
		return nil, ""
	}
	if d.TimeSeries != nil {
		return b.seriesCall(c, d), c.Name
	}
	b.calls = append(b.calls, c)
	return scriptColumn(len(b.calls) - 1), c.Name
}

// constant is the JSON text of a value that is the same for every row.
type constant []byte

func (c constant) append(dst []byte, _ *projector) ([]byte, bool, error) {
	return append(dst, c...), true, nil
}

// constant returns the value of a literal or a parameter.
func (b *planner) constant(v rql.Value) constant {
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
		value, err := b.params.get(v)
		if err != nil {
			b.fail(err)
		}
		return value.AppendJSON(nil)
	}
	return constant("null")
}
