package taskapi

import "github.com/rookerydb/rookery/internal/base/fault"

// taskNotFoundError reports that a requested task does not exist. Clients return null in that case.
type noTaskError struct{ why string }

func (e *noTaskError) Kind() fault.Kind { return fault.NotFound }

func (e *noTaskError) Error() string { return e.why }
