package attachment

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// NameError reports an invalid attachment name or content type. Nothing was written.
type NameError struct {
	What   string // "name" or "content type"
	Text   string // the invalid value, truncated if it is too long
	Reason string
	// TooLong is true if the value exceeds a length limit, and false if it is malformed.
	TooLong bool
}

func (e *NameError) Kind() fault.Kind {
	if e.TooLong {
		return fault.TooLarge
	}
	return fault.Invalid
}

func (e *NameError) Error() string {
	return fmt.Sprintf("%s of an attachment %q: %s", e.What, e.Text, e.Reason)
}

// ConflictError reports a write that was refused because the attachment does not have the expected
// change vector. Nothing was written.
type ConflictError struct {
	Document, Name string
	Expected       string // the change vector that the caller last saw; empty if it expected no attachment
	Actual         string // the stored change vector; empty if the attachment does not exist
}

func (e *ConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *ConflictError) Error() string {
	actual := "has change vector " + e.Actual
	if e.Actual == "" {
		actual = "does not exist"
	}
	expected := "with change vector " + e.Expected
	if e.Expected == "" {
		expected = "not to be there"
	}
	return fmt.Sprintf("Attachment %s of document %s %s, but was expected %s. Optimistic concurrency violation, transaction will be aborted.",
		e.Name, e.Document, actual, expected)
}

// MissingError reports an operation on an attachment that does not exist. Nothing was written.
type MissingError struct{ Document, Name string }

func (e *MissingError) Kind() fault.Kind { return fault.Invalid }

func (e *MissingError) Error() string {
	return fmt.Sprintf("Attachment %s of document %s does not exist", e.Name, e.Document)
}

// CorruptError reports stored data that this package cannot have written.
type CorruptError struct {
	Where  string // the table, tree or attachment list
	Key    string // the key of the damaged entry
	Reason string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string { return fmt.Sprintf("%s, key %q: %s", e.Where, e.Key, e.Reason) }
