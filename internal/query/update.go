package query

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Update is a patch by query: a query whose documents are changed by a script.
type Update struct {
	Plan   *Plan  // finds the documents
	Script string // the patch to run; it sees each document as `this`, and the parameters as `args`

	text scriptText
}

// NewUpdate plans a query with an update clause. It returns the errors of NewPlan, and an
// *InvalidError if the clause is missing.
func NewUpdate(q *rql.Query, params jsondoc.Doc, env PlanEnv) (*Update, error) {
	if q.Update == nil {
		return nil, &InvalidError{Pos: q.From.Pos, What: "the query has no update clause", Hint: "add update { … } at the end"}
	}
	plan, err := newPlanner(q, params, env).plan(q)
	if err != nil {
		return nil, err
	}
	pl := newPlanner(q, params, PlanEnv{})
	pl.scripts, pl.scope.BindsSizesLate = append(pl.scripts, q.Update), true
	u := &Update{Plan: plan}
	pl.bindVariables(&u.text)
	for _, d := range q.Declarations {
		if d.Function != nil {
			u.text.add("function ", d.Name, "(", strings.Join(d.Params, ","), ")")
			u.text.addScript(d.Function, false)
			u.text.add("\n")
		}
	}
	pl.bindLoads(&u.text, q.Load)
	u.text.addScript(q.Update, false)
	u.Script = u.text.text.String()
	return u, pl.err
}

// RelocateError returns a script error with its position translated to the query.
func (u *Update) RelocateError(err error) error { return u.text.relocateError(err) }

// bindLoads declares a variable for each item of the load clause. An alias without [] gets only the
// first of the loaded documents.
func (pl *planner) bindLoads(t *scriptText, items []rql.LoadItem) {
	for _, item := range items {
		from := pl.loadExpression(item)
		if from = "[" + from + "].flat()"; !item.Array {
			from += ".find(d => d) ?? null"
		}
		if !isIdentifier(item.Alias) {
			pl.reject(item.Pos, item.Alias+" is not a valid script variable name", "use only letters and digits")
		}
		t.add("const ", item.Alias, "=", from, ";\n")
		pl.scope.Loads = append(pl.scope.Loads, item.Alias)
	}
}

// loadExpression returns a JavaScript expression that loads the documents of one item.
func (pl *planner) loadExpression(item rql.LoadItem) string {
	if item.ID != nil {
		pl.evalValue(item.ID) // fails if the parameter has no value
		return "[args[" + string(jsondoc.AppendString(nil, item.ID.Name)) + "]].flat().map(id => load(id))"
	}
	from, f := "this", pl.scope.Bind(item.Path, binding.Output)
	if f.Slot > 0 {
		from = pl.scope.Loads[f.Slot-1]
	}
	return "loadPath(" + from + "," + string(jsondoc.AppendString(nil, f.Path.String())) + ")"
}
