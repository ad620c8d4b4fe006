package load

import (
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ErrFenced reports that a later owner of the task has connected to the destination.
var ErrFenced = errors.New("a later owner of the task has written to the destination")

// ErrAttachmentChanged reports that the content of an attachment no longer exists. The task reads
// the batch again.
var ErrAttachmentChanged = errors.New("an attachment has changed since its document was read")

// RefusedError reports that a batch failed because of the content of some documents, and would fail
// again. The position at the destination has not moved. The task records these documents as dead
// letters, and sends the others.
type RefusedError struct {
	// Changes maps indexes in Batch.Changes to reasons. If it is empty, the task bisects the batch
	// to find the documents.
	Changes map[int]error
	// OthersLoaded is set if the destination has accepted all other changes, so that they need not
	// be sent again.
	OthersLoaded bool
	// Err is the reason for the batch as a whole, or for the first refused change.
	Err error
}

func (e *RefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *RefusedError) Error() string { return e.Err.Error() }

func (e *RefusedError) Unwrap() error { return e.Err }

// BusyError reports an overloaded destination. The task sends smaller batches.
type BusyError struct {
	RetryAfter time.Duration // 0 if the destination did not specify it
	Err        error
}

func (e *BusyError) Kind() fault.Kind { return fault.Unavailable }

func (e *BusyError) Error() string { return e.Err.Error() }

func (e *BusyError) Unwrap() error { return e.Err }
