package operation

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// MissingError reports an ID that matches no operation, or whose operation finished so long ago
// that it is no longer retained.
type MissingError struct{ ID ID }

func (*MissingError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingError) Error() string { return fmt.Sprintf("operation %d does not exist", e.ID) }

// IDTaken returns the error for an operation ID that is in use or was not reserved.
func IDTaken(id ID) error {
	return fault.Errorf(fault.Conflict,
		"operation ID %d is already in use, or was not issued for this request",
		id)
}

// BusyError reports that an operation was not started because too many are running.
type BusyError struct{ Running int }

func (*BusyError) Kind() fault.Kind { return fault.Unavailable }

func (e *BusyError) Error() string {
	return fmt.Sprintf("%d operations are running, which is the limit: try again later", e.Running)
}

// PanicError reports that an operation panicked, which indicates a bug in the server.
type PanicError struct {
	Value any
	Stack []byte
}

func (*PanicError) Kind() fault.Kind { return fault.Internal }

func (e *PanicError) Error() string {
	return fmt.Sprintf("internal error in the operation: %v", e.Value)
}
