package database

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ClosedError reports a call on a database that is closed or closing.
type ClosedError struct{ Name string }

func (e *ClosedError) Kind() fault.Kind { return fault.Unavailable }

func (e *ClosedError) Error() string { return fmt.Sprintf("database %q is closed", e.Name) }

// LeaseEndedError reports a snapshot token whose lease (lease.go) has ended or never existed.
type LeaseEndedError struct{}

func (*LeaseEndedError) Kind() fault.Kind { return fault.NotFound }

func (*LeaseEndedError) Error() string {
	return "snapshot not found: it expired, was closed, was dropped to free memory for writes, or belongs to another node; open a new snapshot and read again"
}

// TooManyLeasesError reports that the limit of leased snapshots has been reached.
type TooManyLeasesError struct{}

func (*TooManyLeasesError) Kind() fault.Kind { return fault.Unavailable }

func (*TooManyLeasesError) Error() string {
	return fmt.Sprintf("%d snapshots of the database are open, which is the limit: close unused snapshots, or try again later", LeasesMax)
}

// PanicError reports a command that panicked, which is a bug. None of the command's writes were
// committed.
type PanicError struct {
	Value any
	Stack []byte
}

func (e *PanicError) Kind() fault.Kind { return fault.Internal }

func (e *PanicError) Error() string { return fmt.Sprintf("command panicked: %v", e.Value) }

// RecordingNameError reports an invalid name for a recording.
type RecordingNameError struct{ Name string }

func (e *RecordingNameError) Kind() fault.Kind { return fault.Invalid }

func (e *RecordingNameError) Error() string {
	return fmt.Sprintf("recordings are kept with their database: %.80q must be a file name without directories, "+
		"of at most %d letters, digits, '.', '_' and '-'", e.Name, recordingNameMax)
}

// RecordingStateError reports a recording that cannot be started or stopped now.
type RecordingStateError struct{ Reason string }

func (e *RecordingStateError) Kind() fault.Kind { return fault.Invalid }

func (e *RecordingStateError) Error() string { return e.Reason }

// RecordingStoppedError reports a recording that was stopped by an error. The file contains the
// earlier commands, although its end may be missing.
type RecordingStoppedError struct {
	File string
	Err  error
}

func (e *RecordingStoppedError) Kind() fault.Kind { return fault.Of(e.Err) }

func (e *RecordingStoppedError) Error() string {
	return fmt.Sprintf("recording %q stopped: %v", e.File, e.Err)
}

func (e *RecordingStoppedError) Unwrap() error { return e.Err }
