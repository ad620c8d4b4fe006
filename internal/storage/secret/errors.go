package secret

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// LockError reports memory that the system did not lock, and that was therefore not used for secrets.
type LockError struct {
	Bytes int
	Err   error // what the system said
}

// Kind is Unavailable.
func (*LockError) Kind() fault.Kind { return fault.Unavailable }

func (e *LockError) Error() string {
	return fmt.Sprintf("lock %d bytes in memory: %v (%s, or set Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true "+
		"to accept that secrets may be swapped out)", e.Bytes, e.Err, lockHint)
}

func (e *LockError) Unwrap() error { return e.Err }
