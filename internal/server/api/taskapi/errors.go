package taskapi

import "github.com/rookerydb/rookery/internal/base/fault"

// taskNotFoundError reports that a requested task does not exist. Clients return null in that case.
type taskNotFoundError struct{ message string }

func (e *taskNotFoundError) Kind() fault.Kind { return fault.NotFound }

func (e *taskNotFoundError) Error() string { return e.message }
