package transform

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Error reports that a document cannot be transformed. The caller should not retry: the failure
// would recur, or is a timeout for which the script has already been run again.
type Error struct {
	Message      string
	Line, Column int // position in the script, starting at 1; 0 if the error has no position
}

func (e *Error) Kind() fault.Kind { return fault.Invalid }

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Message
	}
	return fmt.Sprintf("script, line %d, column %d: %s", e.Line, e.Column, e.Message)
}

func errorf(format string, args ...any) error { return &Error{Message: fmt.Sprintf(format, args...)} }

// UndeclaredTargetError wraps the error of Compile for a target that the definition does not list.
type UndeclaredTargetError struct{ error }

func (e *UndeclaredTargetError) Unwrap() error { return e.error }
