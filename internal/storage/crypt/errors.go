package crypt

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Part identifies the kind of data that failed to open.
type Part uint8

// The kinds of sealed data.
const (
	PagePart   Part = iota + 1 // a page or an overflow run
	RecordPart                 // a journal record
)

// Reason describes why sealed data failed to open.
type Reason uint8

// The reasons for a TamperError.
const (
	BadTag      Reason = iota + 1 // the bytes were modified, or sealed with another key
	WrongNumber                   // the header names a different page
	BadSize                       // the data is shorter than its header declares
)

// String returns the reason in lower-case words.
func (r Reason) String() string {
	switch r {
	case BadTag:
		return "the authentication tag does not match"
	case WrongNumber:
		return "wrong number"
	case BadSize:
		return "bad size"
	default:
		return "unknown"
	}
}

// TamperError reports stored bytes that were not sealed with this key, or were modified since. The
// call that failed has returned no plaintext.
type TamperError struct {
	Part   Part
	Number uint64 // the page number, or the record's transaction ID
	Found  uint64 // for WrongNumber: the number of the page that was found
	Reason Reason
}

func (*TamperError) Kind() fault.Kind { return fault.Corrupt }

func (e *TamperError) Error() string {
	what := "encrypted page"
	if e.Part == RecordPart {
		what = "encrypted record of transaction"
	}
	if e.Reason == WrongNumber {
		return fmt.Sprintf("%s %d: found page %d in its place", what, e.Number, e.Found)
	}
	return fmt.Sprintf("%s %d: %v", what, e.Number, e.Reason)
}

// NonceExhaustedError reports that the environment has been flushed so often since it was opened
// that the nonce counter would wrap. Reopening the environment resets the counter.
type NonceExhaustedError struct{ Flushes uint32 }

func (*NonceExhaustedError) Kind() fault.Kind { return fault.Unavailable }

func (e *NonceExhaustedError) Error() string {
	return fmt.Sprintf("%d flushes since the environment was opened: reopen it before the next", e.Flushes)
}
