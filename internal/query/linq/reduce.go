package linq

import (
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Reduce is a compiled reduce, which combines the rows with one key into a single row. It
// implements reduce.Function. It reuses its memory from call to call, and so is not safe for
// concurrent use.
type Reduce struct {
	names []string

	before      *pipeline // the clauses before the grouping, which are usually empty
	keys        []output  // the expressions that compute the key of a row
	keyIsObject bool      // the key is an object, whose members are keys
	item        eval      // computes the element of a group; nil for the row itself

	group  int // slot of the group variable
	after  *pipeline
	fields []output
	emit   func(*run)

	run    run
	parser jsondoc.Parser
	text   []byte
}

// CompileReduce compiles a reduce, which is a query or method chain over results. fields lists the
// fields of the maps' rows, in any order. The results must have the same fields, because they are
// reduced again. The error is a *CompileError.
func CompileReduce(text string, fields []string) (*Reduce, error) {
	n, err := parse(text)
	if err != nil {
		return nil, err
	}
	c := &compiler{text: text, inReduce: true}
	d := &Reduce{before: &pipeline{}}
	clauses := c.clauses(n)
	at := slices.IndexFunc(clauses, func(c clause) bool { return c.kind == groupClause })
	last := len(clauses) - 1
	switch names, ok := sourceNames(clauses[0].value); {
	case !ok || len(names) != 1 || names[0] != "results":
		c.fail(clauses[0].value.at(), "a reduce goes through results",
			"it begins with from r in results group r by …, or results.GroupBy(…)")
	case at < 0 || clauses[last].kind != selectClause:
		c.fail(clauses[last].at(), "a reduce needs group and select",
			"it is written from r in results group r by r.Key into g select new { … }")
	default:
		d.compile(c, clauses, at)
		d.check(c, clauses, at, fields)
	}
	if c.err != nil {
		return nil, c.err
	}
	d.emit = d.writeResult
	d.run = run{text: text, vars: make([]value, c.slots)}
	return d, nil
}

// compile compiles the clauses. clauses[groupIndex] is the group clause.
func (d *Reduce) compile(c *compiler, clauses []clause, at int) {
	row := clauses[0].name
	c.declare(row)
	p := c.planner()
	p.base = 0
	for _, cl := range clauses[1:at] {
		d.clause(p, cl, "a reduce cannot filter: use where in the map")
	}
	g := clauses[at]
	d.before = p.first
	d.compileKey(c, g.key)
	if b, ok := c.bindingOf(g.value); !ok || b.members != nil || b.slot != 0 {
		d.item = c.expr(g.value).eval
	}
	c.scope = nil
	d.group = c.declare(g.name)
	p = c.planner()
	p.base = 0
	last := len(clauses) - 1
	for _, cl := range clauses[at+1 : last] {
		d.clause(p, cl, "a reduce makes one row of each group")
	}
	d.after = p.first
	var weight eval
	if d.fields, weight = c.outputs(clauses[last]); weight != nil {
		c.fail(clauses[last].at(), "reduce results cannot be boosted", "")
	}
	for _, f := range d.fields {
		d.names = append(d.names, f.name)
	}
}

// compileClause compiles a clause that neither groups nor ends the query. Such a clause must not
// change the number of rows; if it would, hint is the hint of the error.
func (d *Reduce) clause(p *planner, c clause, hint string) {
	switch c.kind {
	case letClause, selectClause:
		p.clause(c)
	case orderClause:
		p.expr(c.value)
	default:
		p.fail(c.at(), "this cannot stand in a reduce", hint)
	}
}

func (d *Reduce) compileKey(c *compiler, n node) {
	o, ok := n.(*objectNode)
	if !ok {
		e := c.expr(n)
		d.keys = []output{{"", e.path, e.eval}}
		return
	}
	d.keyIsObject = true
	for _, f := range o.fields {
		e := c.expr(f.value)
		d.keys = append(d.keys, output{f.name, e.path, e.eval})
	}
}

// checkFields verifies that the results can be reduced again: they need the same fields as the
// maps' rows, including the fields of the key.
func (d *Reduce) check(c *compiler, clauses []clause, at int, fields []string) {
	end := clauses[len(clauses)-1].at()
	for _, k := range d.keys {
		if k.path == nil || k.path.slot != 0 || len(k.path.members) == 0 {
			continue
		}
		if name := k.path.members[0].name; !slices.Contains(d.names, name) {
			c.fail(end, "the results lack '"+name+"', by which they are grouped",
				"reduce results are reduced again, so they must include the key: "+name+" = g.Key")
		}
	}
	if fields == nil {
		return
	}
	for _, name := range fields {
		if !slices.Contains(d.names, name) {
			c.fail(end, "the results lack '"+name+"', which the maps give",
				"maps and reduce must return the same fields: "+strings.Join(fields, ", "))
		}
	}
	for _, name := range d.names {
		if !slices.Contains(fields, name) {
			c.fail(end, "the results have '"+name+"', which the maps do not give",
				"maps and reduce must return the same fields: "+strings.Join(fields, ", "))
		}
	}
}

// Fields returns the names of the result fields.
func (d *Reduce) Fields() []string { return d.names }

// AppendKey appends the values that form the key of row. They point into row, or into newly
// allocated memory.
func (d *Reduce) AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error) {
	r := &d.run
	r.begin(context.Background(), nil)
	r.vars[0] = value{kind: object, json: row}
	d.before.run(r, func(*run) {})
	for i := range d.keys {
		k := &d.keys[i]
		if k.path != nil {
			if v, ok := k.path.find(r); ok {
				dst = append(dst, v)
				continue
			}
		}
		v := k.eval(r)
		if v.isNull() || v.json.Kind() != jsondoc.Null {
			dst = append(dst, v.json)
			continue
		}
		doc, err := jsondoc.Parse(appendJSON(nil, v))
		if err != nil {
			return dst, &MapError{Pos: position(r.text, 0), Msg: "the key is not a value: " + err.Error()}
		}
		dst = append(dst, doc.Root())
	}
	return dst, r.err
}

// Reduce reduces rows that have the same key, and appends the result to dst as a document.
func (d *Reduce) Reduce(ctx context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	r := &d.run
	r.begin(ctx, nil)
	g := value{kind: list, parts: &parts{rows: rows, key: d.keyOf(rows[0])}}
	if d.item != nil {
		g.parts.items, g.parts.rows = d.items(rows), nil
	}
	r.vars[d.group] = g
	d.text = d.text[:0]
	d.after.run(r, d.emit)
	if r.err != nil {
		return dst, r.err
	}
	out, err := d.parser.Append(dst, d.text)
	if err != nil {
		return dst, &MapError{Pos: position(r.text, 0), Msg: "the result is not a document: " + err.Error()}
	}
	return out, nil
}

// groupKey returns g.Key for the group of row. Missing parts become null, because rows with a
// missing value and rows with null are in the same group.
func (d *Reduce) keyOf(row jsondoc.Value) *value {
	r := &d.run
	r.vars[0] = value{kind: object, json: row}
	d.before.run(r, func(*run) {})
	if !d.keyIsObject {
		v := orNull(d.keys[0].eval(r))
		return &v
	}
	p := &parts{items: make([]value, 0, len(d.keys))}
	for _, k := range d.keys {
		p.names, p.items = append(p.names, k.name), append(p.items, orNull(k.eval(r)))
	}
	return &value{kind: object, parts: p}
}

func orNull(v value) value {
	if v.kind == missing {
		return nullValue
	}
	return v
}

// groupItems returns the elements of the group of rows.
func (d *Reduce) items(rows []jsondoc.Value) []value {
	r := &d.run
	all := make([]value, len(rows))
	for i, row := range rows {
		r.vars[0] = value{kind: object, json: row}
		d.before.run(r, func(*run) {})
		all[i] = d.item(r)
	}
	return all
}

// writeResult writes the result row for the current values of the variables.
func (d *Reduce) writeResult(r *run) {
	d.text = append(d.text, '{')
	for i := range d.fields {
		f := &d.fields[i]
		v := f.eval(r)
		if v.kind == missing {
			continue
		}
		if d.text[len(d.text)-1] != '{' {
			d.text = append(d.text, ',')
		}
		d.text = append(jsondoc.AppendString(d.text, f.name), ':')
		d.text = appendJSON(d.text, v)
	}
	d.text = append(d.text, '}')
	r.checkResultSize(len(d.text))
}
