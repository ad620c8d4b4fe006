package secret

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// LockError reports that the system refused to lock memory, which was therefore not used for
// secrets.
type LockError struct {
	Bytes int
	Err   error // the error from the system
}

func (*LockError) Kind() fault.Kind { return fault.Unavailable }

func (e *LockError) Error() string {
	return fmt.Sprintf("lock %d bytes in memory: %v (%s, or set Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true "+
		"to accept that secrets may be swapped out)", e.Bytes, e.Err, lockHint)
}

func (e *LockError) Unwrap() error { return e.Err }
