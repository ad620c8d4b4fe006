package condition

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// NewExpression compiles a value. The errors are those of New.
func NewExpression(v rql.Value, scope Scope) (*expr.Expr, error) {
	b := builder{scope: scope}
	return b.expression(v), b.err
}

// Fold evaluates an expression that does not depend on the row. The errors are those of New.
func Fold(v rql.Value, scope Scope) (jsondoc.Value, error) {
	b := builder{scope: scope}
	return b.value(v), b.err
}

// ActsAsLiteral reports whether a comparison treats the computed value v like the same literal. It does
// not for the values that would leave a range open.
func ActsAsLiteral(v jsondoc.Value) bool {
	return !v.IsNull() && string(v.Raw()) != `"*"` && string(v.Raw()) != `"NULL"`
}

// isLiteral reports whether builder.value can evaluate the right side of a comparison.
func (b *builder) isLiteral(v rql.Value) bool {
	if c, ok := v.(*rql.Call); ok && c.IsDeclared && b.depth > 0 {
		return false
	}
	return !rql.DependsOnRow(v) && (!rql.IsComputed(v) || ActsAsLiteral(b.fold(v)))
}

func (b *builder) fold(v rql.Value) jsondoc.Value {
	value, ok := b.folded[v]
	if ok {
		return value
	}
	if e := b.computation(v); b.err == nil {
		var row binding.Row
		value = e.Value(&row)
		b.check(row.Finish(0))
	}
	if value.IsNull() {
		value = mustParse([]byte("null"))
	}
	if b.folded == nil {
		b.folded = map[rql.Value]jsondoc.Value{}
	}
	b.folded[v] = value
	return value
}

func (b *builder) expression(v rql.Value) *expr.Expr {
	if rql.IsComputed(v) && b.scope.Substitute != nil && !b.readsVariable(v) {
		if operand := b.scope.Substitute(v); operand != nil {
			return expr.Of(operand)
		}
	}
	switch v := v.(type) {
	case *rql.Path:
		return expr.Of(b.scalarPath(v))
	case *rql.Call:
		isConstantCall := rql.IsCall(v, "now") || rql.IsCall(v, "today") ||
			rql.IsCall(v, "cmpxchg") && !rql.DependsOnRow(v.Args[0])
		if v.Name == "score" || !rql.IsComputed(v) && !isConstantCall {
			return expr.Of(b.bind(v))
		}
	}
	if !rql.DependsOnRow(v) {
		return expr.Constant(b.value(v))
	}
	return b.computation(v)
}

// scalarPath binds the operand of a computation, which must not have several values.
func (b *builder) scalarPath(p *rql.Path) Operand {
	operand := b.bind(p)
	path := binding.Steps(p)
	if f, ok := operand.(*binding.Field); ok {
		path = f.Path // The key of a group or the current item has one value.
	}
	if slices.ContainsFunc(path, func(s fieldpath.Step) bool { return s.EachItem }) {
		b.reject(p.Pos, "an expression cannot compute with all items of "+p.Text(),
			"use unnest or any(), or put the expression into an aggregate such as sum()")
	}
	return operand
}

// computation compiles a value that rql.IsComputed accepts.
func (b *builder) computation(v rql.Value) *expr.Expr {
	c, ok := v.(*rql.Call)
	if !ok {
		return b.caseExpression(v.(*rql.Case))
	}
	args := make([]*expr.Expr, len(c.Args))
	for i, arg := range c.Args {
		switch arg := arg.(type) {
		case *rql.DurationLit:
			if c.Name == "-" {
				return expr.AddDuration(args[0], -arg.Amount, arg.Unit, b.zoneOf(c))
			}
			return expr.AddDuration(args[0], arg.Amount, arg.Unit, b.zoneOf(c))
		case *rql.Path:
			if b.scope.Observe != nil && b.bindVariable(arg) == nil {
				b.scope.Observe(c, arg)
			}
		}
		args[i] = b.expression(arg)
	}
	if (c.Name == "date_trunc" || c.Name == "date_part") && len(args) == 2 {
		if zone := b.zoneOf(c.Args[1]); zone != "" && b.err == nil {
			args = append(args, b.expression(&rql.StringLit{Text: zone}))
		}
	}
	e, problem := expr.Call(c.Name, args)
	if problem != nil {
		arg := c.Args[min(problem.Index, len(c.Args)-1)]
		b.reject(arg.Position(), rql.FormatValue(arg)+" "+problem.What, problem.Hint)
		return args[0]
	}
	return e
}

func (b *builder) caseExpression(c *rql.Case) *expr.Expr {
	b.depth++
	defer func() { b.depth-- }()
	var tests []predicate
	var results []*expr.Expr
	for _, branch := range c.Branches {
		tests, results = append(tests, b.condition(branch.When)), append(results, b.expression(branch.Then))
	}
	if c.Else != nil {
		tests, results = append(tests, always), append(results, b.expression(c.Else))
	}
	return expr.New(func(r *binding.Row) jsondoc.Value {
		for i, test := range tests {
			if test(r) {
				return results[i].Value(r)
			}
		}
		return jsondoc.Value{}
	})
}

// isTruthy returns a predicate that holds if JavaScript takes the result of a declared function as true.
func (b *builder) isTruthy(c *rql.Call) predicate {
	result := b.bind(c)
	return func(r *binding.Row) bool {
		switch string(result.Value(r).Raw()) {
		case "", "null", "false", "0", `""`:
			return false
		}
		return true
	}
}

func (f field) isComputed() bool {
	_, ok := f.Operand.(*expr.Expr)
	return ok
}

// evaluatedOnce returns build(f), which may read f any number of times. A computed f is evaluated only
// once, because nested conditions would otherwise take exponential time.
func (b *builder) evaluatedOnce(f field, build func(field) predicate) predicate {
	if !f.isComputed() {
		return build(f)
	}
	variable := len(b.variables)
	b.variables = append(b.variables, nil)
	test := build(field{expr.Of(binding.Variable(variable, nil)), f.mode})
	b.variables = b.variables[:variable]
	return func(r *binding.Row) bool { return expr.With(r, variable, f.Value(r), test) }
}
