package operation

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// MissingError reports an id that names no operation, or none that is remembered.
type MissingError struct{ ID ID }

// Kind implements the fault package's contract.
func (*MissingError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingError) Error() string { return fmt.Sprintf("operation %d does not exist", e.ID) }

// IDTakenError reports an operation that was to begin with an id that was not reserved, or is used already.
type IDTakenError struct{ ID ID }

// Kind implements the fault package's contract.
func (*IDTakenError) Kind() fault.Kind { return fault.Conflict }

func (e *IDTakenError) Error() string {
	return fmt.Sprintf("operation ID %d is already in use, or was not issued for this request", e.ID)
}

// BusyError reports that too many operations run; nothing was started.
type BusyError struct{ Running int }

// Kind implements the fault package's contract.
func (*BusyError) Kind() fault.Kind { return fault.Unavailable }

func (e *BusyError) Error() string {
	return fmt.Sprintf("%d operations are running, which is the limit: try again later", e.Running)
}

// PanicError reports work that panicked: a defect of ours.
type PanicError struct {
	Value any
	Stack []byte
}

// Kind implements the fault package's contract.
func (*PanicError) Kind() fault.Kind { return fault.Internal }

func (e *PanicError) Error() string {
	return fmt.Sprintf("internal error in the operation: %v", e.Value)
}
