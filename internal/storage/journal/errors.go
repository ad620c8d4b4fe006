package journal

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports a gap in the log: a record is missing or invalid although valid records
// follow it, or the file at which replay starts is missing.
//
// With Options.IgnoreInvalid, which is the server setting
// Storage.Dangerous.IgnoreInvalidJournalErrors, Replay recovers the records before the gap instead.
type CorruptError struct {
	At     Position // position at which the next valid record was expected
	Reason string   // what was found, in lower case
}

func (*CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	return fmt.Sprintf("journal %d at byte %d: %s", e.At.Journal, e.At.Off, e.Reason)
}

// DecodeError reports a malformed record or change.
type DecodeError struct {
	Reason string // in lower case
}

func (*DecodeError) Kind() fault.Kind { return fault.Corrupt }

func (e *DecodeError) Error() string { return "decode journal record: " + e.Reason }

// NewerVersionError reports a record written by a newer version of the program. Such a record must
// not be treated as the end of the log.
type NewerVersionError struct {
	At    Position
	Found uint16 // the record's version; Version is the newest that this code reads
}

func (*NewerVersionError) Kind() fault.Kind { return fault.Invalid }

func (e *NewerVersionError) Error() string {
	return fmt.Sprintf("journal %d at byte %d: a record of version %d, this program reads up to %d", e.At.Journal,
		e.At.Off, e.Found, Version)
}

// TooLargeError reports a transaction whose changes do not fit in one record.
type TooLargeError struct {
	Bytes int // encoded size of the changes
}

func (*TooLargeError) Kind() fault.Kind { return fault.TooLarge }

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("transaction changes %d bytes, more than %d", e.Bytes, PayloadBytesMax)
}
