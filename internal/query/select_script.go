package query

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// program is JavaScript from the query that runs once per row. It has two variants: tolerant, in
// which missing fields yield undefined, and strict, the original text, which is used if the
// tolerant variant does not compile.
type program struct{ tolerant, strict scriptText }

// buildProgram assembles a program from the bindings of the query's aliases and parameters, its
// declared functions, and the code that addBody adds.
func (b *planner) program(end func(t *scriptText, tolerant bool)) *program {
	p := &program{}
	for _, tolerant := range [...]bool{true, false} {
		t := &p.strict
		if tolerant {
			t = &p.tolerant
		}
		b.bind(t)
		for i := range b.declarations {
			d := &b.declarations[i]
			if d.Function == nil {
				b.declaredSeries(d)
				t.add("const ", d.Name, "=(...a)=>declaredTimeSeries(", string(jsondoc.AppendString(nil, d.Name)), ",...a);\n")
				continue
			}
			t.add("function ", d.Name, "(", strings.Join(d.Params, ","), ")")
			t.addScript(d.Function, tolerant)
			t.add("\n")
		}
		end(t, tolerant)
	}
	b.readsRelated = true // a script may read anything
	b.readsCompareExchange = b.readsCompareExchange || b.scriptsContain("cmpxchg")
	return p
}

// bind declares the aliases and parameters of the query as variables. It omits parameters that no
// script mentions, because compiled programs are cached by their text and parameter lists can be
// long.
func (b *planner) bind(t *scriptText) {
	if isIdentifier(b.alias) {
		t.add("const ", b.alias, "=this;")
	}
	if b.revisions {
		b.bindRevisions(t)
	}
	for i, l := range b.loads {
		argIndex := string(appendNumber(nil, float64(i+1)))
		switch {
		case !isIdentifier(l.alias):
		case l.array:
			t.add("const ", l.alias, "=load(arguments[", argIndex, "]);")
		default:
			t.add("const ", l.alias, "=arguments[", argIndex, "];")
		}
	}
	if len(b.params.doc) == 0 {
		return
	}
	for name := range b.params.doc.Root().Fields() {
		if isIdentifier("$"+name) && b.scriptsContain("$"+name) {
			t.add("const $", name, "=args.", name, ";")
		}
	}
	t.add("\n")
}

// scriptsContain reports whether any script of the query contains text.
func (b *planner) scriptsContain(text string) bool {
	for _, s := range b.scripts {
		if strings.Contains(s.Text, text) {
			return true
		}
	}
	return false
}

// collectScripts returns the JavaScript parts of q.
func scriptsOf(q *rql.Query) []*rql.Script {
	var list []*rql.Script
	for i := range q.Declarations {
		if f := q.Declarations[i].Function; f != nil {
			list = append(list, f)
		}
	}
	if q.Select != nil && q.Select.Object != nil {
		list = append(list, q.Select.Object)
	}
	return list
}

// planObject plans select { … }.
func (b *planner) planObject(s *rql.Script) *selection {
	if sel := b.plainObject(s.Text); sel != nil {
		return sel
	}
	return &selection{object: true, program: b.program(func(t *scriptText, tolerant bool) {
		t.add("return (")
		t.addScript(s, tolerant)
		t.add("\n)")
	})}
}

// findDeclaration returns the declaration of the function that c calls, or nil for a built-in
// function.
func (b *planner) declared(c *rql.Call) *rql.Declaration {
	for i := range b.declarations {
		if b.declarations[i].Name == c.Name {
			return &b.declarations[i]
		}
	}
	return nil
}

// scriptColumn is a column that a declared function computes. Its value is its position among such
// columns.
type scriptColumn int

func (i scriptColumn) append(dst []byte, p *projector) ([]byte, bool, error) {
	if p.computed == nil {
		text, err := p.run(p.r.plan.selection.program, p.r.program)
		if err != nil {
			return dst, false, err
		}
		if p.computed, err = jsondoc.Parse(text); err != nil {
			return dst, false, err
		}
	}
	return p.computed.Root().At(int(i)).AppendJSON(dst), true, nil
}

// planCalls builds the program for the columns that call declared functions. If such a call is the
// only column, has no alias and returns an object, that object becomes the row itself.
func (b *planner) planCalls(sel *selection, items []rql.SelectItem) {
	if len(b.calls) == 0 {
		return
	}
	values := make([]string, len(b.calls))
	for i, c := range b.calls {
		values[i] = b.expression(c)
	}
	sel.object = len(items) == 1 && items[0].Alias == ""
	end := "return [" + strings.Join(values, ",") + "]"
	if sel.object {
		end = "return " + values[0]
	}
	sel.program = b.program(func(t *scriptText, _ bool) { t.add(end) })
}
