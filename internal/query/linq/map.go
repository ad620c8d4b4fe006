package linq

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// Map is a compiled map. It implements entry.Map, and reuses its memory from one document to the
// next.
type Map struct {
	source        entry.Source
	otherSources  []entry.Source // further sources, each of which needs its own Map; see PerSource
	fieldNames    []string
	dynamic       bool
	decimalFields []string
	dividesStored bool
	options       Options

	query  *pipeline
	fields []outputField
	boost  eval // boost of the whole entry; may be nil
	emit   func(*run)

	run run
}

var _ entry.Map = (*Map)(nil)

// outputField is a field of the results. In a map, the name "_" marks an expression that yields
// dynamic fields from CreateField, which have their own names.
type outputField struct {
	name string
	path *path // set if the field is only a path
	eval eval
}

// Compile compiles a map, which is a query or method chain over docs, counters or timeSeries. The
// error is a *CompileError.
func (o Options) Compile(text string) (*Map, error) {
	n, err := parse(text)
	if err != nil {
		return nil, err
	}
	c := &compiler{text: text}
	m := &Map{options: o}
	clauses := c.clauses(n)
	sources := c.sources(clauses[0].value)
	p := c.planClauses(clauses)
	m.query = p.first
	m.fields, m.boost = c.outputs(clauses[len(clauses)-1])
	m.dynamic, m.decimalFields = c.dynamic, c.decimalFields
	m.dividesStored = c.dividesStored
	if c.err != nil {
		return nil, c.err
	}
	for _, f := range m.fields {
		if f.name != "_" {
			m.fieldNames = append(m.fieldNames, f.name)
		} else if !m.dynamic {
			c.fail(clauses[len(clauses)-1].offset(), "the field _ must be a result of CreateField", "write _ = CreateField(name, value)")
			return nil, c.err
		}
	}
	m.source, m.otherSources = sources[0], sources[1:]
	m.prepare(text, c.slotCount)
	return m, nil
}

// prepare gives m its own run, with the given number of variables. It also stores the method value
// m.emitEntry, so that Map need not create it for each document.
func (m *Map) prepare(text string, slots int) {
	m.emit = m.emitEntry
	m.run = run{text: text, vars: make([]value, slots), builder: entryBuilder{options: m.options}}
}

// PerSource returns one map for each source: m itself, and copies of it if the text names several
// collections.
func (m *Map) PerSource() []entry.Map {
	maps := []entry.Map{m}
	for _, source := range m.otherSources {
		clone := *m
		clone.source, clone.otherSources = source, nil
		clone.prepare(m.run.text, len(m.run.vars))
		maps = append(maps, &clone)
	}
	return maps
}

// planClauses compiles all clauses except the last, which must be a select. The first clause only
// names the input. Its name becomes variable 0, in which Map stores the item that it maps.
func (c *compiler) planClauses(clauses []clause) *planner {
	last := len(clauses) - 1
	if last == 0 || clauses[last].kind != selectClause {
		c.fail(clauses[last].offset(), "the definition ends without a select", "end it with select new { … } or .Select(x => new { … })")
		return c.newPlanner()
	}
	p := c.newPlanner()
	c.declare(clauses[0].name)
	for _, cl := range clauses[1:last] {
		// Index entries have no order, so the key of an orderby is compiled only to report its
		// errors.
		if cl.kind != orderClause {
			p.addClause(cl)
			continue
		}
		c.expr(cl.value)
	}
	return p
}

// outputs compiles the final select. It returns the fields of an entry. If the select has the form
// "new { … }.Boost(x)", it also returns x, the boost of the whole entry.
func (c *compiler) outputs(last clause) (fields []outputField, boost eval) {
	n := skipCasts(last.value)
	for {
		call, ok := n.(*callNode)
		if !ok {
			break
		}
		m, ok := call.callee.(*memberNode)
		if !ok || m.name != "Boost" || len(call.args) != 1 {
			break
		}
		boost = c.expr(call.args[0]).eval
		n = m.target
	}
	if b, ok := c.lookupNode(n); ok && b.members != nil {
		return c.memberOutputs(b), boost
	}
	o, ok := n.(*objectNode)
	if !ok {
		c.fail(last.offset(), "the result is not an object with named fields", "write select new { Name = …, … }")
		return nil, nil
	}
	if len(o.fields) == 0 {
		c.fail(o.offset(), "the result has no fields", "")
	}
	for _, f := range o.fields {
		f = nameSpatialField(f)
		if slices.ContainsFunc(fields, func(other outputField) bool { return other.name == f.name }) {
			c.fail(f.offset(), "the field '"+f.name+"' is defined twice", "")
		}
		if isDecimalCast(f.value) {
			c.decimalFields = append(c.decimalFields, f.name)
		}
		e := c.expr(f.value)
		fields = append(fields, outputField{f.name, e.path, e.eval})
	}
	return fields, boost
}

// isDecimalCast reports whether n is a cast to decimal, or a conditional with such a branch.
func isDecimalCast(n node) bool {
	if branches, ok := n.(*conditionalNode); ok {
		return isDecimalCast(branches.ifTrue) || isDecimalCast(branches.ifFalse)
	}
	cast, ok := n.(*castNode)
	return ok && keywordForType(cast.typ) == "decimal"
}

// DecimalFields returns the names of the fields that the map casts to decimal.
func (m *Map) DecimalFields() []string { return m.decimalFields }

// memberOutputs returns the fields of a virtual object; see binding.
func (c *compiler) memberOutputs(b binding) []outputField {
	var fields []outputField
	for _, m := range b.members {
		if m.members != nil {
			fields = append(fields, outputField{m.name, nil, c.materialize(m).eval})
			continue
		}
		p := &path{slot: m.slot}
		fields = append(fields, outputField{m.name, p, p.eval})
	}
	return fields
}

// Source describes which items the map reads.
func (m *Map) Source() entry.Source { return m.source }

// Fields returns the field names that appear literally in the map.
func (m *Map) Fields() []string { return m.fieldNames }

// Dynamic reports whether entries can also have fields that Fields does not list.
func (m *Map) Dynamic() bool { return m.dynamic }

// Release frees the values and entries of the last item.
func (m *Map) Release() { m.prepare(m.run.text, len(m.run.vars)) }

// Map returns the entries for item. An error that is specific to the item is a *MapError.
func (m *Map) Map(ctx context.Context, item entry.Item, mapCtx entry.MapContext) ([]entry.Entry, error) {
	r := &m.run
	r.reset(ctx, mapCtx)
	r.item.id = item.ID
	r.vars[0] = value{kind: object, json: item.Value, parts: &r.item}
	m.query.run(r, m.emit)
	if r.err != nil {
		return nil, r.err
	}
	if err := r.builder.finish(); err != nil {
		return nil, &MapError{Pos: position(r.text, 0), Msg: "the result is not a document: " + err.Error()}
	}
	return r.builder.entries, nil
}

// emitEntry builds an entry from the current values of the variables.
func (m *Map) emitEntry(r *run) {
	builder := &r.builder
	computedBytes := len(builder.computedJSON)
	entryFields := builder.allocFields(len(m.fields))
	var dynamicFields []value
	for i := range m.fields {
		f := &m.fields[i]
		if f.path != nil {
			if v, ok := f.path.find(r); ok {
				entryFields = append(entryFields, entry.Field{Name: f.name, Value: v})
				continue
			}
		}
		v := f.eval(r)
		if m.dynamic && (f.name == "_" || v.isDynamicField()) {
			dynamicFields = append(dynamicFields, v)
			continue
		}
		entryFields = builder.add(entryFields, entry.Field{Name: f.name}, v)
	}
	for _, v := range dynamicFields {
		entryFields = r.addDynamicFields(entryFields, m.fields, v)
	}
	e := entry.Entry{Fields: entryFields}
	if m.boost != nil {
		if v := m.boost(r); v.isNumber() {
			e.Boost = v.float()
		}
	}
	builder.entries = append(builder.entries, e)
	// The reservation of the loop's iteration covers the entry itself.
	r.reserve(len(entryFields)*entry.FieldBytes + 4*(len(builder.computedJSON)-computedBytes))
	r.checkResultSize(len(builder.computedJSON))
}
