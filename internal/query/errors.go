package query

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// InvalidError reports a query that is valid RQL but cannot be executed as written.
type InvalidError = condition.InvalidError

// UnknownSorterError reports a nonexistent custom sorter in an order by clause.
type UnknownSorterError struct {
	rql.Pos
	Name string // as written in the query
}

func (e *UnknownSorterError) Kind() fault.Kind { return fault.Invalid }

func (e *UnknownSorterError) Error() string {
	return fmt.Sprintf("%s: sorter '%s' does not exist; create it, or order by a field as string, long, double or alphaNumeric",
		e.LineColumn(), e.Name)
}

// ParameterError reports a query parameter that has no value, or whose value is invalid where it is
// used.
type ParameterError = condition.ParameterError
