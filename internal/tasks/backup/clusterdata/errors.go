package clusterdata

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// DamagedError reports cluster data that differs from what was written, or does not follow the
// capture read before it.
type DamagedError struct{ Reason string }

func (*DamagedError) Kind() fault.Kind { return fault.Corrupt }

func (e *DamagedError) Error() string {
	return "the cluster data of the backup is damaged: " + e.Reason
}

// NewerFormatError reports cluster data that was written by a later version.
type NewerFormatError struct{ Version int }

func (*NewerFormatError) Kind() fault.Kind { return fault.Invalid }

func (e *NewerFormatError) Error() string {
	return fmt.Sprintf("the cluster data of the backup has format version %d, and this server reads versions up to %d: restore it with a newer server",
		e.Version, version)
}

// KeyRequiredError returns the error for an unencrypted backup of an encrypted database.
func KeyRequiredError(database string) error {
	return fault.Errorf(fault.Invalid,
		"database %q is encrypted, and the backup is not: give the backup a key",
		database)
}
