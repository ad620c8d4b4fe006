package query

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// InvalidError reports a query that is RQL but cannot be answered as it is written.
type InvalidError = condition.InvalidError

// SorterError reports an ordering by code that the server does not have.
type SorterError struct {
	rql.Pos
	Name string // as the query writes it
}

// Kind reports fault.Invalid.
func (e *SorterError) Kind() fault.Kind { return fault.Invalid }

func (e *SorterError) Error() string {
	return fmt.Sprintf("%s: sorter '%s' does not exist; create it, or order by a field as string, long, double or alphaNumeric", e.Place(), e.Name)
}

// ParameterError reports a parameter that has no value, or one that cannot stand where it is used.
type ParameterError = condition.ParameterError

// TooManyError reports an answer that would have to be sorted in memory and is too large for that.
type TooManyError struct{ Max int }

// Kind reports fault.TooLarge.
func (e *TooManyError) Kind() fault.Kind { return fault.TooLarge }

func (e *TooManyError) Error() string {
	return fmt.Sprintf("more than %d ids to order by id() desc: narrow the query with startsWith(id(), …), or order ascending", e.Max)
}
