package condition

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Operand provides the values that a condition tests.
type Operand = expr.Operand

// field is the subject of a condition, with the way in which its values are compared.
type field struct {
	Operand
	mode compareMode
}

// operand returns the field that v names.
func (b *builder) operand(v rql.Value) field {
	var f field
	if rql.IsComputed(v) || b.depth > 0 && !rql.IsField(v) {
		f.Operand = b.expression(v)
	} else {
		f.Operand = b.bind(v)
	}
	if b.exact {
		f.mode = matchCase
	}
	if bound, ok := f.Operand.(*binding.Field); ok && bound.IsID {
		f.mode = asID
	}
	return f
}

// bind returns the operand for a value that the row provides.
func (b *builder) bind(v rql.Value) (operand Operand) {
	if f := b.bindVariable(v); f != nil {
		return f
	}
	if c, ok := v.(*rql.Call); ok && b.readsVariable(c) {
		b.reject(c.Pos, c.Name+"() cannot be applied to the item of an array here", "use unnest")
	}
	var err error
	if b.scope.Bind != nil {
		operand, err = b.scope.Bind(v)
	} else {
		operand, err = BindOperand(&binding.Scope{Alias: b.scope.Alias}, v, binding.Filter)
	}
	if err != nil {
		b.fail(err)
		return &binding.Field{}
	}
	return operand
}

// BindOperand returns the field that the operand of a condition on documents names. The error is an
// *InvalidError.
func BindOperand(scope *binding.Scope, v rql.Value, clause binding.Clause) (*binding.Field, error) {
	switch v := v.(type) {
	case *rql.Path:
		if alias := scope.Alias; alias != "" && len(v.Segments) == 1 && v.Segments[0].Name == alias {
			return nil, &InvalidError{v.Pos, alias + " is the whole document", "name one of its fields: " + alias + ".Name"}
		}
		return new(scope.Bind(v, clause)), nil
	case *rql.Call:
		if v.Name != "id" {
			break
		}
		if f, ok := scope.BindID(v); ok {
			return &f, nil
		}
	}
	return nil, &InvalidError{
		v.Position(), fmt.Sprintf("%s is neither a field nor id()", rql.FormatValue(v)), "write the field first: Total > 5",
	}
}

func (f field) exists(r *binding.Row) bool { return f.Exists(r) }

// matching returns a predicate that holds if fn holds for some value of f.
func (f field) matching(fn func(jsondoc.Value) bool) predicate {
	return func(r *binding.Row) bool { return f.Any(r, fn) }
}
