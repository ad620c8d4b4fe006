package verify

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// FailedError reports that stored files are damaged or missing.
type FailedError struct {
	Location string
	Count    int
	First    Problem
}

// Kind is Corrupt.
func (*FailedError) Kind() fault.Kind { return fault.Corrupt }

func (e *FailedError) Error() string {
	if e.Count == 1 {
		return fmt.Sprintf("verification of %s failed: %s", e.Location, e.First.Message)
	}
	return fmt.Sprintf("verification of %s found %d damaged or missing files; the first: %s", e.Location, e.Count, e.First.Message)
}

// MismatchError reports a restored copy that is not what the database was.
type MismatchError struct{ Reason string }

// Kind is Corrupt.
func (*MismatchError) Kind() fault.Kind { return fault.Corrupt }

func (e *MismatchError) Error() string { return "the restored copy is wrong: " + e.Reason }

func mismatchf(format string, args ...any) error { return &MismatchError{fmt.Sprintf(format, args...)} }

// NoRoomError reports a disk that cannot take the restored copy.
type NoRoomError struct {
	Dir          string
	Needed, Free int64
}

// Kind is Unavailable.
func (*NoRoomError) Kind() fault.Kind { return fault.Unavailable }

func (e *NoRoomError) Error() string {
	return fmt.Sprintf("a restore drill needs %d MiB in %s, but only %d MiB are free: free some space, or set Backup.TempPath to another disk", e.Needed>>20, e.Dir, e.Free>>20)
}
