package taskapi

import "github.com/rookerydb/rookery/internal/base/fault"

// noTaskError reports a task that is asked for and is not there: to clients it is null then.
type noTaskError struct{ why string }

func (e *noTaskError) Kind() fault.Kind { return fault.NotFound }

func (e *noTaskError) Error() string { return e.why }
