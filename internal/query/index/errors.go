package index

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// DefinitionError reports a definition that cannot be followed. Nothing was changed.
type DefinitionError struct {
	Name string // of the index
	Why  string
}

// Kind implements the fault package's contract.
func (e *DefinitionError) Kind() fault.Kind { return fault.Invalid }

func (e *DefinitionError) Error() string {
	return fmt.Sprintf("cannot create index %q: %s", e.Name, e.Why)
}

// CorruptError reports what an index cannot have written. It must be built anew.
type CorruptError struct{ What, Why string }

// Kind implements the fault package's contract.
func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string { return fmt.Sprintf("%s of an index: %s", e.What, e.Why) }

// MissingError reports an index that there is not.
type MissingError struct {
	Name    string
	Nearest string // the index that was probably meant; mostly empty
}

// Kind implements the fault package's contract.
func (e *MissingError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingError) Error() string {
	if e.Nearest != "" {
		return fmt.Sprintf("index %q does not exist: did you mean %q?", e.Name, e.Nearest)
	}
	return fmt.Sprintf("index %q does not exist", e.Name)
}

// RemovedError reports an index that was removed, replaced or closed while somebody waited for it.
type RemovedError struct{ Name string }

// Kind implements the fault package's contract.
func (e *RemovedError) Kind() fault.Kind { return fault.Unavailable }

func (e *RemovedError) Error() string {
	return fmt.Sprintf("index %q was deleted or replaced while the query ran: retry the query", e.Name)
}

// PastError reports an index that cannot be had as it was: too much has to be indexed for that.
type PastError struct{ Name string }

// Kind implements the fault package's contract.
func (e *PastError) Kind() fault.Kind { return fault.Unavailable }

func (e *PastError) Error() string {
	return fmt.Sprintf("too many documents of index %q have changed since the snapshot was opened: open a new snapshot", e.Name)
}

// FailingError reports an index in which too many documents or groups fail: what it would answer misleads.
type FailingError struct {
	Name               string
	Of                 string // what fails, in the plural
	Attempts, Failures int64
}

// Kind implements the fault package's contract.
func (e *FailingError) Kind() fault.Kind { return fault.Invalid }

func (e *FailingError) Error() string {
	return fmt.Sprintf("index %q is in the Error state: %d of %d %s could not be indexed (%.2f%%, the limit is %d%%); check its errors, then fix the definition or reset the index",
		e.Name, e.Failures, e.Attempts, e.Of, 100*float64(e.Failures)/float64(e.Attempts), failingPercent)
}

// FaultyError reports an index whose files cannot be used, or whose definition cannot be run. Others are not touched by that.
type FaultyError struct {
	Name  string
	Cause error
}

// Kind is that of the cause.
func (e *FaultyError) Kind() fault.Kind { return fault.Of(e.Cause) }

// Unwrap returns what stands in the way.
func (e *FaultyError) Unwrap() error { return e.Cause }

func (e *FaultyError) Error() string {
	if vfs.Passes(e.Cause) {
		return fmt.Sprintf("index %q cannot be used yet, and is tried again: %v", e.Name, e.Cause)
	}
	return fmt.Sprintf("index %q cannot be used: %v; reset the index to rebuild it", e.Name, e.Cause)
}

// LockedError reports a definition that is not to be changed.
type LockedError struct{ Name string }

// Kind implements the fault package's contract.
func (e *LockedError) Kind() fault.Kind { return fault.Conflict }

func (e *LockedError) Error() string {
	return fmt.Sprintf("index %q is locked against changes: set its lock mode to Unlock first", e.Name)
}
