package query

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/query/text"
)

// bindFunc returns the operand for a value that a row provides.
type bindFunc = func(rql.Value) (condition.Operand, error)

// conditionScope returns the scope of the conditions and expressions on the current rows.
func (pl *planner) conditionScope(bind bindFunc) condition.Scope {
	scope := condition.Scope{Alias: pl.scope.Alias, Params: pl.params.doc, Bind: bind, AllowsCalls: true}
	if !pl.isSubscription { // The values of now() and cmpxchg() would never change.
		scope.Evaluate = pl.evalCall
	}
	if pl.env.SearchAnalyzer != "" {
		scope.Analyzer, _ = text.FindLanguage(pl.env.SearchAnalyzer)
	}
	if pl.groups != nil {
		scope.Substitute, scope.Column = pl.groups.substitute, pl.groups.computedColumn
	} else {
		scope.Observe = pl.lintArgument
	}
	return scope
}

func (pl *planner) compileExpression(v rql.Value, bind bindFunc) *expr.Expr {
	e, err := condition.NewExpression(v, pl.conditionScope(bind))
	if err != nil {
		pl.fail(err)
	}
	return e
}

func (pl *planner) operandBinder(clause binding.Clause) bindFunc {
	return func(v rql.Value) (condition.Operand, error) {
		if pl.groups != nil {
			if column := pl.groups.computedColumn(v); column != nil {
				return pl.groups.compileColumn(column), nil
			}
		}
		if c, ok := v.(*rql.Call); ok && (!pl.isSubscription || clause == binding.Output) {
			if operand := pl.bindFunction(c); operand != nil {
				return operand, nil
			}
		}
		return pl.bindOperand(v, clause)
	}
}

// bindFunction returns the operand for a function that reads more than the fields of a row, or nil.
func (pl *planner) bindFunction(c *rql.Call) condition.Operand {
	var column columnValue
	switch {
	case c.IsDeclared:
		call := pl.scriptExpression(c)
		column = scriptCall{pl.buildProgram(func(t *scriptText, _ bool) { t.add("return ", call) })}
	case c.Name == "score" && pl.groups == nil:
		pl.readsScore = true
		return expr.Of(&binding.Field{Path: fieldpath.Path{{Name: metadataName}, {Name: "@index-score"}}})
	case c.Name == "counter" && pl.groups == nil, c.Name == "cmpxchg":
		column, _ = pl.callColumn(c)
	case rql.IsField(c), c.Name == "now", c.Name == "today":
		return nil
	default:
		pl.reject(c.Pos, c.Name+"() cannot be part of this expression", "use it on its own")
	}
	return expr.New(func(r *binding.Row) jsondoc.Value { return r.Host.(*projector).readColumn(column) })
}

// scriptCall is the result of a declared function inside an expression.
type scriptCall struct{ program *program }

func (c scriptCall) append(dst []byte, p *projector) (_ []byte, found bool, err error) {
	compiled := p.compiled[c.program]
	if compiled == nil {
		if compiled, err = p.r.db.compile(c.program); err != nil {
			return dst, false, err
		}
		if p.compiled == nil {
			p.compiled = map[*program]*script.Program{}
		}
		p.compiled[c.program] = compiled
	}
	text, err := p.run(c.program, compiled)
	return append(dst, text...), text != nil, err
}

// readColumn returns the value of a column in the current row, and records any error there.
func (p *projector) readColumn(column columnValue) jsondoc.Value {
	projected := p.slots.Projected
	p.slots.Projected = nil
	text, _, err := column.append(nil, p)
	if p.slots.Projected = projected; err != nil {
		p.slots.Fail(err)
		return jsondoc.Value{}
	}
	return p.slots.Parse(text)
}

// Reserve and Err make a projector the host of its row.
func (p *projector) Reserve(n int) error { return p.r.reserve(n) }

func (p *projector) Err() error { return p.r.ctx.Err() }

// computedColumn is a column with an expression.
type computedColumn struct{ *expr.Expr }

func (c computedColumn) append(dst []byte, p *projector) ([]byte, bool, error) {
	mark := p.slots.Mark()
	p.slots.Projected = p.projected
	if v := c.Value(&p.slots); v.IsNull() {
		dst = append(dst, "null"...)
	} else {
		dst = v.AppendJSON(dst)
	}
	p.slots.Projected = nil
	return dst, true, p.slots.Finish(mark)
}

// isExpressionColumn reports whether an item of select becomes a computedColumn.
func isExpressionColumn(v rql.SelectExpr) bool {
	return rql.IsComputed(v) || rql.IsCall(v, "now") || rql.IsCall(v, "today")
}

// projectingBinder is like operandBinder for the operands that read what select would return, which
// includes the stored fields of an index.
func (pl *planner) projectingBinder() bindFunc {
	bind := pl.operandBinder(binding.Output)
	return func(v rql.Value) (condition.Operand, error) {
		operand, err := bind(v)
		if f, ok := operand.(*binding.Field); ok && err == nil {
			pl.project(f)
		}
		return operand, err
	}
}

// project records that f is read as select would read it; see Plan.projectedFields.
func (pl *planner) project(f *binding.Field) {
	if pl.namesIndex && pl.groups == nil && f.Slot == 0 && len(f.Path) > 0 {
		pl.projectedFields = append(pl.projectedFields, f.Label)
	}
}

// isComputedTest reports whether c itself, apart from the conditions inside it, must compute for each row.
func (pl *planner) isComputedTest(c rql.Condition) bool {
	if _, isAny := c.(*rql.AnyItem); isAny || rql.IsComputed(rql.Subject(c)) {
		return true
	}
	for _, v := range rql.Comparands(c) {
		if rql.IsComputed(v) && (rql.DependsOnRow(v) || !condition.ActsAsLiteral(pl.evalValue(v))) {
			return true
		}
	}
	return false
}

// canonicalText returns a text that is the same for an expression with and without the alias of the
// from clause.
func (pl *planner) canonicalText(v rql.Value) string {
	if c, ok := v.(*rql.Call); ok && !c.IsDeclared && pl.isID(c) {
		return "id()"
	}
	hasItemAliases := strings.Contains(rql.FormatValue(v), "any(") // Those would hide fields of the same name.
	return rql.FormatValueWith(v, func(p *rql.Path) string {
		rest := p.Segments[1:]
		if p.Segments[0].Name == pl.scope.Alias && len(rest) > 0 && !rest[0].Quoted && !hasItemAliases {
			if _, isAlias := pl.scope.BindAlias(rest[0].Name); !isAlias {
				p = &rql.Path{Segments: rest}
			}
		}
		return rql.FormatValue(p)
	})
}
