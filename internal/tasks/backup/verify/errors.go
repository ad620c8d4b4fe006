package verify

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// MismatchError reports a restored copy that differs from the database at the restore point.
type MismatchError struct{ Reason string }

func (*MismatchError) Kind() fault.Kind { return fault.Corrupt }

func (e *MismatchError) Error() string { return "the restored copy is wrong: " + e.Reason }

// mismatchf returns a *MismatchError. In the formatted reason, "it" and "its" refer to the restored
// copy.
func mismatchf(format string, args ...any) error { return &MismatchError{fmt.Sprintf(format, args...)} }

// NoSpaceError reports that the disk has too little free space for the restored copy.
type NoSpaceError struct {
	Dir          string
	Needed, Free int64
}

func (*NoSpaceError) Kind() fault.Kind { return fault.Unavailable }

func (e *NoSpaceError) Error() string {
	return fmt.Sprintf("a restore drill needs %d MiB in %s, but only %d MiB are free: free some space, or set Backup.TempPath to another disk",
		e.Needed>>20, e.Dir, e.Free>>20)
}
