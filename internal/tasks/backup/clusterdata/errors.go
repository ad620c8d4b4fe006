package clusterdata

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// DamagedError reports cluster data that is not as it was written, or does not follow what was read before.
type DamagedError struct{ Why string }

// Kind implements the fault package's contract.
func (*DamagedError) Kind() fault.Kind { return fault.Corrupt }

func (e *DamagedError) Error() string { return "the cluster data of the backup is damaged: " + e.Why }

// NewerError reports cluster data of a newer version.
type NewerError struct{ Version int }

// Kind implements the fault package's contract.
func (*NewerError) Kind() fault.Kind { return fault.Invalid }

func (e *NewerError) Error() string {
	return fmt.Sprintf("the cluster data of the backup has format version %d, and this server reads versions up to %d: restore it with a newer server", e.Version, version)
}

// ClearTextError refuses to write the data of an encrypted database into a backup that is not encrypted.
type ClearTextError struct{ Database string }

// Kind implements the fault package's contract.
func (*ClearTextError) Kind() fault.Kind { return fault.Invalid }

func (e *ClearTextError) Error() string {
	return fmt.Sprintf("database %q is encrypted, and the backup is not: give the backup a key", e.Database)
}
