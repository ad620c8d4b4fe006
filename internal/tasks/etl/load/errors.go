package load

import (
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ErrFenced reports that a later owner of the task has been at the destination.
var ErrFenced = errors.New("a later owner of the task has written to the destination")

// ErrChanged reports that the content of an attachment is gone. The task reads the batch again.
var ErrChanged = errors.New("an attachment has changed since its document was read")

// RefusedError reports that a batch fails for what some of its documents hold, and would fail again. The position at the destination has not moved. The task lists
// these documents as dead letters, and sends the others.
type RefusedError struct {
	// Changes has the reasons by the index in Batch.Changes. If it is empty, the task halves the batch until it knows.
	Changes map[int]error
	// Loaded says that the destination has taken all changes but those, so that they need not be sent again.
	Loaded bool
	Err    error
}

// Kind implements the fault package's contract.
func (e *RefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *RefusedError) Error() string { return e.Err.Error() }

func (e *RefusedError) Unwrap() error { return e.Err }

// BusyError reports a destination that is overloaded. The task sends smaller batches.
type BusyError struct {
	RetryAfter time.Duration // 0: it has not said
	Err        error
}

// Kind implements the fault package's contract.
func (e *BusyError) Kind() fault.Kind { return fault.Unavailable }

func (e *BusyError) Error() string { return e.Err.Error() }

func (e *BusyError) Unwrap() error { return e.Err }
