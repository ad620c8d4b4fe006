package fault

import "fmt"

// Errorf formats an error as fmt.Errorf does, and gives it a kind. The verb %w wraps its operand as
// usual, but [Of] reports the kind given here, even if the wrapped error has a different one.
//
// Prefer Errorf to a new error type. Define a type only if a caller matches it, or if several
// places build the same message.
func Errorf(kind Kind, format string, args ...any) error {
	return &kindError{kind: kind, err: fmt.Errorf(format, args...)}
}

// kindError attaches a kind to an error.
type kindError struct {
	kind Kind
	err  error
}

func (e *kindError) Kind() Kind    { return e.kind }
func (e *kindError) Error() string { return e.err.Error() }
func (e *kindError) Unwrap() error { return e.err }
