package vfs

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ErrNoSpace is found by errors.Is in every error that says the disk, or the quota of its user, is full. Nothing else of
// the operation is promised: a write may have been done in part. Its kind is Unavailable: space may come back.
var ErrNoSpace = fault.Errorf(fault.Unavailable, "no space left")

// ErrExhausted is found by errors.Is in every error that says that the system lacks something it will have again: files that may
// be open, memory. The operation did nothing, or may at least be repeated. Sync never says so: see File.
var ErrExhausted = fault.Errorf(fault.Unavailable, "the system is short of resources")

// Passes says whether err is of a kind that goes away by itself, so that whatever can be repeated is worth it.
func Passes(err error) bool { return errors.Is(err, ErrNoSpace) || errors.Is(err, ErrExhausted) }

// LockedError reports that somebody else, in this process or another, holds the lock file.
type LockedError struct {
	Name string // the lock file as it was given to Lock
}

// Kind is Unavailable: the holder may end.
func (*LockedError) Kind() fault.Kind { return fault.Unavailable }

func (e *LockedError) Error() string {
	return fmt.Sprintf("lock file %q is held by another process or environment", e.Name)
}

// MapRangeError reports a Map beyond the end of a file, or longer than this machine can address. Reading such a mapping
// would kill the process, so it is refused. On an honest engine it means that the file was cut behind its back.
type MapRangeError struct {
	Name                   string
	LengthBytes, SizeBytes int64 // asked for; what the file has
}

// Kind is Corrupt: the file is shorter than what was recorded of it.
func (*MapRangeError) Kind() fault.Kind { return fault.Corrupt }

func (e *MapRangeError) Error() string {
	return fmt.Sprintf("map %d bytes of %q, which has %d", e.LengthBytes, e.Name, e.SizeBytes)
}
