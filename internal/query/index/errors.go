package index

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// DefinitionError reports an invalid index definition. Nothing was changed.
type DefinitionError struct {
	Name   string // name of the index
	Reason string
}

func (e *DefinitionError) Kind() fault.Kind { return fault.Invalid }

func (e *DefinitionError) Error() string {
	return fmt.Sprintf("cannot create index %q: %s", e.Name, e.Reason)
}

// CorruptError reports invalid data in an index. The index must be rebuilt.
type CorruptError struct{ What, Reason string }

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string { return fmt.Sprintf("%s of an index: %s", e.What, e.Reason) }

// MissingError reports an index that does not exist.
type MissingError struct {
	Name       string
	Suggestion string // a similar index name; usually empty
}

func (e *MissingError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingError) Error() string {
	if e.Suggestion != "" {
		return fmt.Sprintf("index %q does not exist: did you mean %q?", e.Name, e.Suggestion)
	}
	return fmt.Sprintf("index %q does not exist", e.Name)
}

// RemovedError reports an index that was removed, replaced or closed while a caller was waiting for
// it.
type RemovedError struct{ Name string }

func (e *RemovedError) Kind() fault.Kind { return fault.Unavailable }

func (e *RemovedError) Error() string {
	return fmt.Sprintf("index %q was deleted or replaced while the query ran: retry the query", e.Name)
}

// PointInTimeError reports that an index cannot be rebuilt for an older snapshot, because too much
// would have to be indexed.
type PointInTimeError struct{ Name string }

func (e *PointInTimeError) Kind() fault.Kind { return fault.Unavailable }

func (e *PointInTimeError) Error() string {
	return fmt.Sprintf("too many documents of index %q have changed since the snapshot was opened: open a new snapshot", e.Name)
}

// TooManyFailuresError reports an index in which so many documents or groups have failed that its
// results would be misleading.
type TooManyFailuresError struct {
	Name               string
	Unit               string // "documents" or "groups"
	Attempts, Failures int64
}

func (e *TooManyFailuresError) Kind() fault.Kind { return fault.Invalid }

func (e *TooManyFailuresError) Error() string {
	return fmt.Sprintf("index %q is in the Error state: %d of %d %s could not be indexed (%.2f%%, the limit is "+
		"%d%%); check its errors, then fix the definition or reset the index",
		e.Name, e.Failures, e.Attempts, e.Unit, 100*float64(e.Failures)/float64(e.Attempts), failurePercentMax)
}

// FaultyError reports an index whose files cannot be used or whose definition cannot be run. Other
// indexes are not affected.
type FaultyError struct {
	Name  string
	Cause error
}

// Kind returns the kind of the cause.
func (e *FaultyError) Kind() fault.Kind { return fault.Of(e.Cause) }

func (e *FaultyError) Unwrap() error { return e.Cause }

func (e *FaultyError) Error() string {
	if vfs.IsTransient(e.Cause) {
		return fmt.Sprintf("index %q cannot be used yet and will be retried: %v", e.Name, e.Cause)
	}
	return fmt.Sprintf("index %q cannot be used: %v; reset the index to rebuild it", e.Name, e.Cause)
}

// LockedError reports an attempt to change a locked definition.
type LockedError struct{ Name string }

func (e *LockedError) Kind() fault.Kind { return fault.Conflict }

func (e *LockedError) Error() string {
	return fmt.Sprintf("index %q is locked against changes: set its lock mode to Unlock first", e.Name)
}
