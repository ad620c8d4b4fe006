package condition

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// InvalidError reports a query that is valid RQL but cannot be executed as written.
type InvalidError struct {
	rql.Pos        // position of the problem
	What    string // description of the problem
	Hint    string // how to fix it; may be empty
}

func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string {
	hint := e.Hint
	if hint != "" {
		hint = "; " + hint
	}
	return e.LineColumn() + ": " + e.What + hint
}

// MessageAndHint returns the problem and the suggested fix, for callers that display them separately.
func (e *InvalidError) MessageAndHint() (what, hint string) { return e.What, e.Hint }

// NewNotStringError returns the error for an argument v of a function that requires a string.
func NewNotStringError(v rql.Value, function string) error {
	if p, ok := v.(*rql.Param); ok {
		return &ParameterError{p.Pos, p.Name, "is not a string, which " + function + "() requires"}
	}
	return &InvalidError{v.Position(), function + "() expects a string, not " + rql.FormatValue(v), "put it in quotes"}
}

// CheckLength returns an error if text, the value of the argument v of a function, is longer than
// limit bytes.
func CheckLength(v rql.Value, text, function string, limit int) error {
	if len(text) <= limit {
		return nil
	}
	return &InvalidError{
		v.Position(), fmt.Sprintf("the argument of %s() is %d bytes long", function, len(text)), fmt.Sprintf("the limit is %d", limit),
	}
}

// ParameterError reports a query parameter that has no value, or whose value is invalid where it is
// used.
type ParameterError struct {
	rql.Pos        // position of the parameter in the query
	Name    string // without the leading $
	Reason  string
}

func (e *ParameterError) Kind() fault.Kind { return fault.Invalid }

func (e *ParameterError) Error() string {
	return fmt.Sprintf("%s: parameter $%s %s", e.LineColumn(), e.Name, e.Reason)
}
