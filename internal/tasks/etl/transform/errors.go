package transform

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Error reports a document that fails, and would fail again.
type Error struct {
	Message      string
	Line, Column int // in the script, from 1; 0 if it is at no place there
}

// Kind implements the fault package's contract.
func (e *Error) Kind() fault.Kind { return fault.Invalid }

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Message
	}
	return fmt.Sprintf("script, line %d, column %d: %s", e.Line, e.Column, e.Message)
}

func failf(format string, args ...any) error { return &Error{Message: fmt.Sprintf(format, args...)} }
