package version

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CollectionMismatchError reports a put that would move an existing document to another collection.
// Nothing was written. To move a document, delete it first, which may be done in the same
// transaction.
type CollectionMismatchError struct {
	ID              string
	Existing, Given string
}

func (e *CollectionMismatchError) Kind() fault.Kind { return fault.Invalid }

func (e *CollectionMismatchError) Error() string {
	return fmt.Sprintf("document %s is in collection %q and cannot be moved to %q: delete it first, or use another ID",
		e.ID, e.Existing, e.Given)
}

// InvalidDocumentError reports valid JSON that cannot be stored as a document. Nothing was written.
type InvalidDocumentError struct {
	ID     string // as given
	Reason string
	// TooLong is true if the document exceeds a limit, and false if it is malformed.
	TooLong bool
}

func (e *InvalidDocumentError) Kind() fault.Kind {
	if e.TooLong {
		return fault.TooLarge
	}
	return fault.Invalid
}

func (e *InvalidDocumentError) Error() string { return fmt.Sprintf("document %q: %s", e.ID, e.Reason) }
