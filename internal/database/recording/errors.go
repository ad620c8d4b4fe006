package recording

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// DecodeError reports data that is not a recording, or is corrupt.
type DecodeError struct{ Reason string }

// Kind returns Invalid, because a recording is untrusted input.
func (*DecodeError) Kind() fault.Kind { return fault.Invalid }

func (e *DecodeError) Error() string { return "recording: " + e.Reason }

// NewerFormatError reports a recording in a newer format. Found is the format version of the
// recording, and Readable is the highest version that this build reads.
type NewerFormatError struct{ Found, Readable uint16 }

func (*NewerFormatError) Kind() fault.Kind { return fault.Invalid }

func (e *NewerFormatError) Error() string {
	return fmt.Sprintf("recording has format %d, this version reads up to %d", e.Found, e.Readable)
}

// TruncatedError reports a recording that ends in the middle of an entry, as it does after a full
// disk or a power cut. All earlier entries are complete.
type TruncatedError struct{ Bytes int } // the length of the partial entry

func (*TruncatedError) Kind() fault.Kind { return fault.Invalid }

func (e *TruncatedError) Error() string {
	return fmt.Sprintf("recording ends in the middle of an entry, after %d bytes of it", e.Bytes)
}
