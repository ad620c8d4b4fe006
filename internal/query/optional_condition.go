package query

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// resolveOptionalConditions returns q without when(): each is replaced by its condition if its test
// holds, and is dropped otherwise.
func (pl *planner) resolveOptionalConditions(q *rql.Query) *rql.Query {
	hasWhen := false
	for _, c := range [...]rql.Condition{q.Where, q.Filter, q.Having} {
		rql.Inspect(c, func(c rql.Condition) {
			_, isWhen := c.(*rql.When)
			hasWhen = hasWhen || isWhen
		})
	}
	if !hasWhen {
		return q
	}
	resolve := func(c rql.Condition) rql.Condition {
		when, ok := c.(*rql.When)
		switch {
		case !ok:
			return c
		case pl.testParameters(when.Test):
			return when.Term
		}
		return nil
	}
	resolved := *q
	resolved.Where = rql.Rewrite(q.Where, resolve)
	resolved.Filter = rql.Rewrite(q.Filter, resolve)
	resolved.Having = rql.Rewrite(q.Having, resolve)
	if q.Having != nil && resolved.Having == nil { // The clause also determines what where applies to.
		resolved.Having = &rql.Constant{Pos: q.Having.Position(), Value: true}
	}
	return &resolved
}

// testParameters evaluates the test of a when(). A parameter without a value is null.
func (pl *planner) testParameters(test rql.Condition) bool {
	params := pl.params.doc
	test = rql.Rewrite(test, func(c rql.Condition) rql.Condition {
		if compare, ok := c.(*rql.Compare); ok {
			pl.lintParameterTest(compare)
			if param, ok := compare.Right.(*rql.Param); ok && !pl.params.has(param) {
				return &rql.Compare{Pos: compare.Pos, Left: compare.Left, Op: compare.Op, Right: &rql.NullLit{Pos: param.Pos}}
			}
		}
		return c
	})
	bind := func(v rql.Value) (condition.Operand, error) {
		switch v := v.(type) {
		case *rql.Path, *rql.Call:
			return nil, &InvalidError{
				Pos: v.Position(), What: "the test of when() can use only parameters, and " + rql.FormatValue(v) + " is not one",
				Hint: "write when($color != null, Color = $color)",
			}
		case *rql.Param:
			value, _ := params.Root().Field(v.Name)
			return constantOperand{value}, nil
		}
		value, err := condition.Constant(v, params)
		return constantOperand{value}, err
	}
	compiled, err := condition.New(test, condition.Scope{Params: params, Bind: bind})
	if err != nil {
		pl.fail(err)
		return false
	}
	holds, _ := compiled.Matches(&binding.Row{}, nil) // Only calls can fail.
	return holds
}

// lintParameterTest adds a hint if the test of a when() compares a string parameter with a number.
func (pl *planner) lintParameterTest(c *rql.Compare) {
	param, isParam := c.Left.(*rql.Param)
	if _, isNumber := c.Right.(*rql.NumberLit); isNumber && isParam && pl.params.has(param) && pl.evalValue(param).Kind() == jsondoc.String {
		pl.linter.Add(schema.NewHint(schema.TypeMismatch, rql.FormatValue(param), "",
			"In the test "+rql.FormatCondition(c)+", the parameter is a string, which never matches a number."))
	}
}

// constantOperand is an operand that has the same value in every row.
type constantOperand struct{ value jsondoc.Value }

func (c constantOperand) Any(_ *binding.Row, fn func(jsondoc.Value) bool) bool {
	return !c.value.Flatten(func(v jsondoc.Value) bool { return !fn(v) })
}

func (c constantOperand) Value(*binding.Row) jsondoc.Value { return c.value }

func (constantOperand) Exists(*binding.Row) bool { return true }
