package vfs

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ErrNoSpace matches, with errors.Is, every error that is caused by a full disk or an exceeded
// quota. A write that fails with it may have been partly done. Its kind is fault.Unavailable,
// because space may be freed.
var ErrNoSpace = fault.Errorf(fault.Unavailable, "no space left")

// ErrExhausted matches, with errors.Is, every error that is caused by a temporary shortage of
// system resources, such as file descriptors or memory. The operation had no effect, or is at least
// safe to retry. File.Sync never returns it, because a failed sync must not be retried.
var ErrExhausted = fault.Errorf(fault.Unavailable, "the system is short of resources")

// IsTransient reports whether the cause of err may go away on its own, so that a repeatable
// operation is worth retrying.
func IsTransient(err error) bool { return errors.Is(err, ErrNoSpace) || errors.Is(err, ErrExhausted) }

// Permanent returns err in a form for which IsTransient is false. Callers use it for a failed sync,
// which must not be retried even if the cause was a full disk. A transient error is replaced by one
// that has the same message, but wraps nothing and has no fault.Kind. Any other error is returned
// unchanged.
func Permanent(err error) error {
	if IsTransient(err) {
		return errors.New(err.Error())
	}
	return err
}

// A LockedError reports that a lock file is already held, by this process or another.
type LockedError struct {
	Name string // as passed to Lock
}

// Kind returns fault.Unavailable, because the holder may release the lock.
func (*LockedError) Kind() fault.Kind { return fault.Unavailable }

func (e *LockedError) Error() string {
	return fmt.Sprintf("lock file %q is held by another process or environment", e.Name)
}

// A MapRangeError reports an attempt to map beyond the end of a file, or more than the machine can
// address. Reading such a mapping would crash the process. Unless the storage engine has a bug, it
// means that the file was truncated externally.
type MapRangeError struct {
	Name                   string
	LengthBytes, SizeBytes int64 // requested length; actual size of the file
}

// Kind returns fault.Corrupt, because the file is shorter than its recorded size.
func (*MapRangeError) Kind() fault.Kind { return fault.Corrupt }

func (e *MapRangeError) Error() string {
	return fmt.Sprintf("map %d bytes of %q, which has %d", e.LengthBytes, e.Name, e.SizeBytes)
}
