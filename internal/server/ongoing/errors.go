package ongoing

import "github.com/rookerydb/rookery/internal/base/fault"

// kindError is an error that callers only distinguish by its fault.Kind.
type kindError struct {
	FaultKind fault.Kind
	Text      string
}

func (e *kindError) Kind() fault.Kind { return e.FaultKind }

func (e *kindError) Error() string { return e.Text }
