package condition

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Operand provides the values that a condition tests. It is usually a *binding.Field.
type Operand interface {
	// Any reports whether fn returns true for some value in the row. No value is an array.
	Any(r *binding.Row, fn func(jsondoc.Value) bool) bool
	// Exists reports whether the row has the operand. Null and an empty array count as present.
	Exists(r *binding.Row) bool
}

// field is the subject of a condition, with the way in which its values are compared.
type field struct {
	Operand
	mode compareMode
}

// operand returns the field that v names.
func (b *builder) operand(v rql.Value) field {
	var f field
	var err error
	if b.scope.Bind != nil {
		f.Operand, err = b.scope.Bind(v)
	} else {
		f.Operand, err = BindOperand(&binding.Scope{Alias: b.scope.Alias}, v, binding.Filter)
	}
	if b.exact {
		f.mode = matchCase
	}
	if err != nil {
		b.fail(err)
		f.Operand = &binding.Field{}
	} else if bound, ok := f.Operand.(*binding.Field); ok && bound.IsID {
		f.mode = asID
	}
	return f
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

func (f field) exists(ec *evalContext) bool { return f.Exists(ec.row) }

// matching returns a predicate that holds if fn holds for some value of f.
func (f field) matching(fn func(jsondoc.Value) bool) predicate {
	return func(ec *evalContext) bool { return f.Any(ec.row, fn) }
}
