package storage

import (
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// CorruptError reports that stored bytes differ from what was written. None of these bytes were
// returned to the caller.
type CorruptError struct {
	File string  // the affected part of the environment, such as "data", "header" or "journal"
	Page page.No // page in the data file; zero if the error is not about one page
	Err  error   // the underlying problem
}

func (*CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	if e.Page != 0 {
		return fmt.Sprintf("%s is damaged at page %d: %v", e.File, e.Page, e.Err)
	}
	return fmt.Sprintf("%s is damaged: %v", e.File, e.Err)
}

func (e *CorruptError) Unwrap() error { return e.Err }

// DiskFullError reports that an operation failed, and any transaction of it was discarded, because
// the disk is full or another resource, such as file descriptors, is temporarily exhausted. In the
// second case, Err wraps vfs.ErrExhausted. The environment remains usable: reads are unaffected,
// and writes succeed once the shortage is over.
type DiskFullError struct{ Err error }

func (*DiskFullError) Kind() fault.Kind { return fault.Unavailable }

func (e *DiskFullError) Error() string {
	if errors.Is(e.Err, vfs.ErrExhausted) {
		return fmt.Sprintf("not written, try again later: %v", e.Err)
	}
	return fmt.Sprintf("disk full: %v", e.Err)
}

func (e *DiskFullError) Unwrap() error { return e.Err }

// IsDiskFull reports whether err is a *DiskFullError that freeing disk space would resolve.
func IsDiskFull(err error) bool {
	_, ok := errors.AsType[*DiskFullError](err)
	return ok && !errors.Is(err, vfs.ErrExhausted)
}

// ReaderTooOldError reports that a write was refused because the page versions retained for old
// readers (HeldBytes) exceed Options.MaxUnflushedBytes (LimitBytes). Writes succeed again once
// these readers close.
type ReaderTooOldError struct {
	HeldBytes, LimitBytes int64
	Age                   time.Duration // time since the oldest snapshot in use was superseded
}

func (*ReaderTooOldError) Kind() fault.Kind { return fault.Unavailable }

func (e *ReaderTooOldError) Error() string {
	return fmt.Sprintf("page versions of %d bytes are retained for a reader that is %v behind; the limit is %d bytes",
		e.HeldBytes, e.Age, e.LimitBytes)
}

// ClosedError reports a call on an environment after Close.
type ClosedError struct{ Dir string }

func (*ClosedError) Kind() fault.Kind { return fault.Unavailable }

func (e *ClosedError) Error() string { return fmt.Sprintf("environment %q is closed", e.Dir) }

// ReadOnlyError reports a write to an environment that was opened with Options.ReadOnly.
type ReadOnlyError struct{ Dir string }

func (*ReadOnlyError) Kind() fault.Kind { return fault.Forbidden }

func (e *ReadOnlyError) Error() string {
	return fmt.Sprintf("environment %q is read-only", e.Dir)
}

// FailedError reports that the environment accepts no more writes, because its disk failed or holds
// corrupt data. Reads continue to work. Only reopening the environment clears the failure.
type FailedError struct {
	Dir string
	Err error // the first failure
}

// Kind returns fault.Corrupt if corruption caused the failure, and fault.Unavailable otherwise.
func (e *FailedError) Kind() fault.Kind {
	if fault.Of(e.Err) == fault.Corrupt {
		return fault.Corrupt
	}
	return fault.Unavailable
}

func (e *FailedError) Error() string {
	return fmt.Sprintf("environment %q accepts no more writes: %v", e.Dir, e.Err)
}

func (e *FailedError) Unwrap() error { return e.Err }

// NewerFormatError reports files written in a newer format than this program reads. The files were
// not modified.
type NewerFormatError struct {
	Dir string
	// Part names the affected part, if it is versioned separately: "journal", "file of images" or
	// "compaction marker".
	Part            string
	Found, Readable uint32 // the version found, and the newest one supported
}

func (*NewerFormatError) Kind() fault.Kind { return fault.Invalid }

func (e *NewerFormatError) Error() string {
	part := e.Part
	if part != "" {
		part = "a " + part + " of "
	}
	return fmt.Sprintf("environment %q has %sformat %d, this version reads up to %d: open it with the version that wrote it",
		e.Dir, part, e.Found, e.Readable)
}

// invalidName returns the error for a name that is empty or too long.
func invalidName(size int) error {
	return fault.Errorf(fault.Invalid, "name of %d bytes: must have 1 to %d", size, NameBytesMax)
}

// SwapPendingError reports a read-only Open of an environment whose compaction was interrupted
// during the swap. Neither the old files nor the new ones are readable in that state.
type SwapPendingError struct{ Dir string }

// Kind returns fault.Unavailable, because opening the environment for writing finishes the swap.
func (*SwapPendingError) Kind() fault.Kind { return fault.Unavailable }

func (e *SwapPendingError) Error() string {
	return fmt.Sprintf("a compaction of environment %q was interrupted while its files were moved: start the server on it once, "+
		"or run rookery compact on it, to finish that; then it can be read again", e.Dir)
}

// MissingError reports that a directory does not hold the environment that it should.
type MissingError struct{ Dir string }

func (*MissingError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingError) Error() string {
	return fmt.Sprintf("directory %q holds no environment: it has no file %q", e.Dir, dataName)
}

// UnknownStructureError reports that Copy found a structure for which it has no Part. Copy never
// skips a structure silently.
type UnknownStructureError struct{ Name, StructureKind string }

func (*UnknownStructureError) Kind() fault.Kind { return fault.Invalid }

func (e *UnknownStructureError) Error() string {
	return fmt.Sprintf("the %s %q has a kind that cannot be copied, so it would be lost", e.StructureKind, e.Name)
}

// CopyError reports that a copy differs from the original.
type CopyError struct{ Name, Reason string }

// Kind returns fault.Corrupt: either the original is inconsistent, or the copy was written
// incorrectly.
func (*CopyError) Kind() fault.Kind { return fault.Corrupt }

func (e *CopyError) Error() string { return fmt.Sprintf("copy of %q: %s", e.Name, e.Reason) }
