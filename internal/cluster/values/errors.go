package values

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CompareExchangeKeyTooLongError reports a key that is longer than CompareExchangeKeyBytesMax.
// Nothing was changed.
type CompareExchangeKeyTooLongError struct{ Key string }

func (e *CompareExchangeKeyTooLongError) Kind() fault.Kind { return fault.Invalid }

func (e *CompareExchangeKeyTooLongError) Error() string {
	return fmt.Sprintf("the compare-exchange key %q… has %d bytes, the limit is %d", e.Key[:64], len(e.Key), CompareExchangeKeyBytesMax)
}

// valueTooLarge returns the error for a value that exceeds CompareExchangeBytesMax.
func valueTooLarge(key string, size int) error {
	return fault.Errorf(fault.TooLarge,
		"the compare-exchange value of %q has %d bytes, the limit is %d",
		key, size, CompareExchangeBytesMax)
}

// TransactionConflictError reports a cluster-wide transaction that had no effect, because a value
// or document has changed since the caller read it.
type TransactionConflictError struct {
	// ID names the document whose atomic guard (see GuardPrefix) conflicts. If it is empty, Key
	// names the conflicting compare-exchange value.
	ID  string `json:",omitempty"`
	Key string `json:",omitempty"`
	// Expected is the version of the guard or value that the caller saw, and Actual is its current
	// version. A version is the log index of the last change; 0 means that the guard or value does
	// not exist.
	Expected, Actual uint64
}

func (e *TransactionConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *TransactionConflictError) Error() string {
	const suffix = ": the cluster-wide transaction was aborted, and nothing of it was written; reload and retry"
	if e.ID == "" {
		return fmt.Sprintf("compare-exchange value %q has index %d, the transaction expects %d%s", e.Key, e.Actual, e.Expected, suffix)
	}
	return fmt.Sprintf("document %q was written by another cluster-wide transaction: its atomic guard %q has index %d, this one expects %d%s",
		e.ID, GuardKey(e.ID), e.Actual, e.Expected, suffix)
}

// GuardWriteError reports a transaction that tries to write an atomic guard directly. Clients
// depend on its message.
type GuardWriteError struct{ Key string }

func (e *GuardWriteError) Kind() fault.Kind { return fault.Invalid }

func (e *GuardWriteError) Error() string {
	return fmt.Sprintf("You cannot manipulate the atomic guard '%s' via the cluster-wide session", e.Key)
}

// ErrConstraintsChanged rejects a Transaction that its proposer must check again.
var ErrConstraintsChanged = fault.Errorf(fault.Unavailable, "the unique constraints have changed: try again")
