package fault

import "fmt"

// Errorf formats an error as fmt.Errorf does, and gives it a kind. The verb %w wraps its operand as
// usual, but Of returns kind even if the wrapped error has another.
//
// Use Errorf unless a caller matches the error's type or several places build the same message.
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
