package linq

import (
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Reduce is a compiled reduce, which combines the rows with one key into a single row. A row is a
// result of a map or of an earlier reduce, and is variable 0 while its key is computed. Reduce
// implements reduce.Function. It reuses its memory from call to call, and so is not safe for
// concurrent use.
type Reduce struct {
	fieldNames []string

	// beforeGrouping holds the clauses before the grouping, of which there are usually none. It is
	// run for a row only to set the variables of its let clauses.
	beforeGrouping *pipeline
	keys           []outputField // the expressions that compute the key of a row
	keyIsObject    bool          // the key is an object such as new { r.A, r.B }, and keys has one element per member
	item           eval          // computes the element x in "group x by key"; nil if x is the row itself

	groupSlot int // slot of the group variable
	// the clauses between the grouping and the final select
	afterGrouping *pipeline
	fields        []outputField
	emit          func(*run)

	hasWhere, hasFrom bool // see GeneralReduce
	expandsRows       bool // a from clause precedes the grouping
	keepsRows         bool // a partial result cannot take the place of its rows
	appliesWhere      bool // otherwise each where clause is true
	dividesStored     bool

	run        run
	parser     jsondoc.Parser
	resultJSON []byte
}

// CompileReduce compiles a reduce, which is a query or method chain that starts at the name
// "results". mapFields lists the fields of the maps' rows, in any order. The reduce must return the
// same fields, because its results are reduced again; a nil mapFields skips that check. The error
// is a *CompileError.
func (o Options) CompileReduce(text string, mapFields []string) (*Reduce, error) {
	n, err := parse(text)
	if err != nil {
		return nil, err
	}
	c := &compiler{text: text, inReduce: true}
	red := &Reduce{beforeGrouping: &pipeline{}}
	clauses := c.clauses(n)
	groupIndex := slices.IndexFunc(clauses, func(c clause) bool { return c.kind == groupClause })
	last := len(clauses) - 1
	switch names, ok := sourceNames(clauses[0].value); {
	case !ok || len(names) != 1 || names[0] != "results":
		c.fail(clauses[0].value.offset(), "a reduce must iterate over results",
			"begin it with from r in results group r by …, or results.GroupBy(…)")
	case groupIndex < 0 || clauses[last].kind != selectClause:
		c.fail(clauses[last].offset(), "a reduce needs group and select",
			"write from r in results group r by r.Key into g select new { … }")
	default:
		red.compile(c, clauses, groupIndex)
		red.checkFields(c, clauses, mapFields)
	}
	if c.err != nil {
		return nil, c.err
	}
	red.emit = red.writeResult
	red.dividesStored = c.dividesStored
	o.MarksTypes = true
	red.run = run{text: text, vars: make([]value, c.slotCount), builder: entryBuilder{options: o}}
	return red, nil
}

// compile compiles the clauses. clauses[groupIndex] is the group clause.
//
// The clauses before it see the row, which is variable 0, and those after it see only the group.
// Each part has its own planner. The planner's base is 0, so that an intermediate select hides all
// earlier names, including the name of the row or the group.
func (red *Reduce) compile(c *compiler, clauses []clause, groupIndex int) {
	row := clauses[0].name
	c.declare(row)
	p := c.newPlanner()
	p.base = 0
	for _, cl := range clauses[1:groupIndex] {
		red.compileClause(p, cl)
	}
	red.expandsRows = red.hasFrom
	g := clauses[groupIndex]
	red.beforeGrouping = p.first
	red.compileKey(c, g.key)
	if b, ok := c.lookupNode(g.value); !ok || b.members != nil || b.slot != 0 {
		red.item = c.expr(g.value).eval
	}
	c.scope = nil
	red.groupSlot = c.declare(g.name)
	p = c.newPlanner()
	p.base = 0
	last := len(clauses) - 1
	for _, cl := range clauses[groupIndex+1 : last] {
		red.compileClause(p, cl)
	}
	red.afterGrouping = p.first
	red.keepsRows = red.hasFrom || whereNeedsRows(g.name, clauses[groupIndex+1:])
	var boost eval
	if red.fields, boost = c.outputs(clauses[last]); boost != nil {
		c.fail(clauses[last].offset(), "reduce results cannot be boosted", "")
	}
	for _, f := range red.fields {
		red.fieldNames = append(red.fieldNames, f.name)
	}
}

// compileClause compiles a clause that neither groups nor ends the query. An orderby has no effect,
// and is compiled only to report its errors.
func (red *Reduce) compileClause(p *planner, c clause) {
	switch c.kind {
	case letClause, selectClause, nestClause, fromClause:
		red.hasFrom = red.hasFrom || c.kind == fromClause
		p.addClause(c)
	case whereClause:
		red.hasWhere = true
		test := p.expr(c.value).eval
		p.addStage(stage{kind: whereClause, value: func(r *run) value { return boolValue(!red.appliesWhere || test(r).isTrue()) }})
	case orderClause:
		p.expr(c.value)
	case groupClause:
		p.fail(c.offset(), "a reduce can group only once", "group by all keys at once, or index its output collection")
	}
}

func (red *Reduce) compileKey(c *compiler, n node) {
	o, ok := n.(*objectNode)
	if !ok {
		e := c.expr(n)
		red.keys = []outputField{{"", e.path, e.eval}}
		return
	}
	red.keyIsObject = true
	for _, f := range o.fields {
		e := c.expr(f.value)
		red.keys = append(red.keys, outputField{f.name, e.path, e.eval})
	}
}

// checkFields verifies that the results can be reduced again: they need the same fields as the
// maps' rows, including the fields of the key.
func (red *Reduce) checkFields(c *compiler, clauses []clause, mapFields []string) {
	end := clauses[len(clauses)-1].offset()
	for _, k := range red.keys {
		if k.path == nil || k.path.slot != 0 || len(k.path.members) == 0 {
			continue
		}
		if name := k.path.members[0].name; !slices.Contains(red.fieldNames, name) {
			c.fail(end, "the results lack '"+name+"', by which they are grouped",
				"reduce results are reduced again, so they must include the key: "+name+" = g.Key")
		}
	}
	if mapFields == nil {
		return
	}
	for _, name := range mapFields {
		if !slices.Contains(red.fieldNames, name) {
			c.fail(end, "the results lack '"+name+"', which the maps return",
				"maps and reduce must return the same fields: "+strings.Join(mapFields, ", "))
		}
	}
	for _, name := range red.fieldNames {
		if !slices.Contains(mapFields, name) {
			c.fail(end, "the results have '"+name+"', which the maps do not return",
				"maps and reduce must return the same fields: "+strings.Join(mapFields, ", "))
		}
	}
}

// Fields returns the names of the result fields.
func (red *Reduce) Fields() []string { return red.fieldNames }

// AppendKey appends the values that form the key of row. They point into row, or into newly
// allocated memory.
func (red *Reduce) AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error) {
	r := &red.run
	r.reset(context.Background(), nil)
	if red.expandsRows {
		for part := range row.At(expandedKey).Items() {
			dst = append(dst, part)
		}
		return dst, nil
	}
	red.bindRow(row)
	return red.appendBoundKey(dst)
}

// bindRow sets the variables of the clauses before the grouping.
func (red *Reduce) bindRow(row jsondoc.Value) {
	red.run.vars[0] = value{kind: object, json: row}
	red.beforeGrouping.run(&red.run, func(*run) {})
}

// appendBoundKey is like AppendKey for the current values of the variables.
func (red *Reduce) appendBoundKey(dst []jsondoc.Value) ([]jsondoc.Value, error) {
	r := &red.run
	for i := range red.keys {
		v := red.keys[i].eval(r)
		if d, ok := toDate(v); ok && d.scale == zoneOffset {
			v = d.withTicks(d.num) // The key is the instant in UTC.
		}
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
func (red *Reduce) Reduce(ctx context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	red.bindGroup(ctx, rows)
	red.afterGrouping.run(&red.run, red.emit)
	return red.appendResult(dst, red.resultJSON)
}

// bindGroup starts a run, and sets the variable of the group.
func (red *Reduce) bindGroup(ctx context.Context, rows []jsondoc.Value) {
	red.run.reset(ctx, nil)
	red.resultJSON = red.resultJSON[:0]
	g := value{kind: list, parts: &parts{rows: rows, key: red.groupKey(rows[0])}}
	if red.item != nil || red.expandsRows {
		g.parts.items, g.parts.rows = red.groupItems(rows), nil
	}
	red.run.vars[red.groupSlot] = g
}

// appendResult appends text as a document, unless the run has failed.
func (red *Reduce) appendResult(dst, text []byte) ([]byte, error) {
	if red.run.err != nil {
		return dst, red.run.err
	}
	out, err := red.parser.Append(dst, text)
	if err != nil {
		return dst, &MapError{Pos: position(red.run.text, 0), Msg: "the result is not a document: " + err.Error()}
	}
	return out, nil
}

// groupKey returns the value that the definition sees as the member Key of the row's group. Missing
// parts become null, because rows with a missing value and rows with null are in the same group.
func (red *Reduce) groupKey(row jsondoc.Value) *value {
	part := func(i int) value { return fromJSON(row.At(expandedKey).At(i)) }
	if !red.expandsRows {
		red.bindRow(row)
		part = func(i int) value { return orNull(red.keys[i].eval(&red.run)) }
	}
	if !red.keyIsObject {
		return new(part(0))
	}
	p := &parts{items: make([]value, 0, len(red.keys))}
	for i, k := range red.keys {
		p.names, p.items = append(p.names, k.name), append(p.items, part(i))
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
func (red *Reduce) groupItems(rows []jsondoc.Value) []value {
	r := &red.run
	items := make([]value, len(rows))
	for i, row := range rows {
		if red.expandsRows {
			items[i] = fromJSON(row.At(expandedItem))
			continue
		}
		red.bindRow(row)
		items[i] = red.item(r)
	}
	return items
}

// writeResult writes the result row for the current values of the variables.
func (red *Reduce) writeResult(r *run) {
	red.resultJSON = append(red.resultJSON, '{')
	for i := range red.fields {
		f := &red.fields[i]
		v := f.eval(r)
		if v.kind == missing {
			continue
		}
		if red.resultJSON[len(red.resultJSON)-1] != '{' {
			red.resultJSON = append(red.resultJSON, ',')
		}
		red.resultJSON = append(jsondoc.AppendString(red.resultJSON, f.name), ':')
		red.resultJSON = appendMarkedJSON(red.resultJSON, v, r.builder.options)
	}
	red.resultJSON = append(red.resultJSON, '}')
	r.checkResultSize(len(red.resultJSON))
}
