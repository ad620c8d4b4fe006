package attachment

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// VectorMismatch returns the error, of kind fault.Conflict, for an attachment that does not have
// the expected change vector. An empty expected vector means that the attachment must not exist,
// and an empty actual vector that it does not exist.
func VectorMismatch(document, name, expected, actual string) error {
	found := "has change vector " + actual
	if actual == "" {
		found = "does not exist"
	}
	wanted := "with change vector " + expected
	if expected == "" {
		wanted = "not to exist"
	}
	return fault.Errorf(fault.Conflict,
		"Attachment %s of document %s %s, but was expected %s. Optimistic concurrency violation, "+
			"transaction will be aborted.",
		name, document, found, wanted)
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
