package sql

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Invalidf returns an error of kind fault.Invalid.
func Invalidf(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, format, args...)
}

// Cause classifies an error from the server.
type Cause int

// The causes of errors.
const (
	Unavailable Cause = iota // a transient failure, or one that an operator has to fix
	BadRow                   // the content of a document
	Denied                   // a missing privilege
)

// RowError is a failure of one row of a statement.
type RowError struct {
	Row int // the index in Statement.Rows
	Err error
}

func (e *RowError) Error() string { return e.Err.Error() }

func (e *RowError) Unwrap() error { return e.Err }

// refusals collects the first error of each refused change.
type refusals struct{ load.RefusedError }

func (r *refusals) add(changeIndex int, err error) {
	if r.Changes == nil {
		r.Changes, r.Err = map[int]error{}, err
	}
	if r.Changes[changeIndex] == nil {
		r.Changes[changeIndex] = err
	}
}

func (r *refusals) asError() error {
	if r.Err == nil {
		return nil
	}
	return &r.RefusedError
}

// suggestName returns a "did you mean" suffix with the element of names that resembles name, or
// fallback if there is none.
func suggestName(name string, names []string, fallback string) string {
	if suggestion := spelling.Suggest(name, names...); suggestion != "" {
		return fmt.Sprintf(": did you mean %q?", suggestion)
	}
	return fallback
}
