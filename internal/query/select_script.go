package query

import (
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// program is JavaScript from the query that runs once per row. It has two variants. The tolerant
// one is rewritten so that a path through a missing field yields undefined instead of an error. The
// original one is the unchanged text, and is used if the tolerant one does not compile.
type program struct{ tolerant, original scriptText }

// buildProgram assembles a program from the bindings of the query's aliases and parameters, its
// declared functions, and the code that addBody adds.
func (pl *planner) buildProgram(addBody func(t *scriptText, tolerant bool)) *program {
	p := &program{}
	for _, tolerant := range [...]bool{true, false} {
		t := &p.original
		if tolerant {
			t = &p.tolerant
		}
		pl.bindVariables(t)
		for i := range pl.declarations {
			d := &pl.declarations[i]
			if d.Function == nil {
				pl.planDeclaredSeries(d)
				t.add("const ", d.Name, "=(...a)=>declaredTimeSeries(", string(jsondoc.AppendString(nil, d.Name)), ",...a);\n")
				continue
			}
			t.add("function ", d.Name, "(", strings.Join(d.Params, ","), ")")
			t.addScript(d.Function, tolerant)
			t.add("\n")
		}
		addBody(t, tolerant)
	}
	pl.hasPrograms = true
	pl.readsRelated = true // a script may read anything
	pl.readsCompareExchange = pl.readsCompareExchange || pl.scriptsContain("cmpxchg")
	return p
}

// bindVariables declares the aliases and parameters of the query as variables, from the inputs of
// the program (see scriptExpression). It omits parameters that no script mentions, because compiled
// programs are cached by their text and parameter lists can be long.
func (pl *planner) bindVariables(t *scriptText) {
	source := "this"
	if pl.groupsLoadSource() {
		source = "arguments[" + strconv.Itoa(pl.groups.sourceSlot) + "]"
	}
	if isIdentifier(pl.scope.Alias) {
		t.add("const ", pl.scope.Alias, "=", source, ";")
	}
	if pl.revisions {
		pl.wrapBuiltinsForRevisions(t)
	}
	for i, l := range pl.loads {
		argIndex := string(appendNumber(nil, float64(i+1)))
		switch {
		case !isIdentifier(l.alias):
		case l.array:
			t.add("const ", l.alias, "=load(arguments[", argIndex, "]);")
		default:
			t.add("const ", l.alias, "=arguments[", argIndex, "];")
		}
	}
	if len(pl.params.doc) == 0 {
		return
	}
	for name := range pl.params.doc.Root().Fields() {
		if isIdentifier("$"+name) && pl.scriptsContain("$"+name) {
			t.add("const $", name, "=args.", name, ";")
		}
	}
	t.add("\n")
}

// scriptsContain reports whether any script of the query contains text.
func (pl *planner) scriptsContain(text string) bool {
	for _, s := range pl.scripts {
		if strings.Contains(s.Text, text) {
			return true
		}
	}
	return false
}

// collectScripts returns the JavaScript parts of q.
func collectScripts(q *rql.Query) []*rql.Script {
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
func (pl *planner) planObject(s *rql.Script) *selection {
	if sel := pl.planPlainObject(s.Text); sel != nil {
		return sel
	}
	return &selection{programBuildsRow: true, program: pl.buildProgram(func(t *scriptText, tolerant bool) {
		t.add("return (")
		t.addScript(s, tolerant)
		t.add("\n)")
	})}
}

// findDeclaration returns the declaration of the function that c calls, or nil for a built-in
// function.
func (pl *planner) findDeclaration(c *rql.Call) *rql.Declaration {
	for i := range pl.declarations {
		if pl.declarations[i].Name == c.Name {
			return &pl.declarations[i]
		}
	}
	return nil
}

// isDeclared reports whether c calls a function that the query declares.
func (pl *planner) isDeclared(c *rql.Call) bool { return pl.findDeclaration(c) != nil }

// scriptColumn is a column that a declared function computes. The integer is the index of its value
// in the array that the program returns.
type scriptColumn int

func (i scriptColumn) append(dst []byte, p *projector) ([]byte, bool, error) {
	if p.callResults == nil {
		text, err := p.run(p.r.plan.selection.program, p.r.program)
		if err != nil {
			return dst, false, err
		}
		if p.callResults, err = jsondoc.Parse(text); err != nil {
			return dst, false, err
		}
	}
	return p.callResults.Root().At(int(i)).AppendJSON(dst), true, nil
}

// planCalls builds the program for the columns that call declared functions. If such a call is the
// only column, has no alias and returns an object, that object becomes the row itself.
func (pl *planner) planCalls(sel *selection, items []rql.SelectItem) {
	if len(pl.selectCalls) == 0 {
		return
	}
	values := make([]string, len(pl.selectCalls))
	for i, c := range pl.selectCalls {
		values[i] = pl.scriptExpression(c)
	}
	sel.programBuildsRow = len(items) == 1 && items[0].Alias == ""
	body := "return [" + strings.Join(values, ",") + "]"
	if sel.programBuildsRow {
		body = "return " + values[0]
	}
	sel.program = pl.buildProgram(func(t *scriptText, _ bool) { t.add(body) })
}
