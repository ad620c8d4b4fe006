package docstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
)

// The errors of lower packages that the store returns.
type (
	// CollectionMismatchError reports a put that would move a document to another collection.
	CollectionMismatchError = version.CollectionMismatchError
	// InvalidDocumentError reports valid JSON that cannot be stored as a document.
	InvalidDocumentError = version.InvalidDocumentError
	// CorruptDocumentError reports a stored row or count that the store cannot have written.
	CorruptDocumentError = docrow.CorruptError
)

// ConflictError reports a write that was refused because the document does not have the expected
// change vector. Nothing was written.
type ConflictError struct {
	ID       string
	Verb     string // "Put" or "Delete"
	Expected string // the change vector that the caller last saw; empty if it expected no document
	Actual   string // the stored change vector; empty if the document does not exist
}

func (e *ConflictError) Kind() fault.Kind { return fault.Conflict }

// Error uses the wording that RavenDB clients recognize.
func (e *ConflictError) Error() string {
	actual := "has change vector " + e.Actual
	if e.Actual == "" {
		actual = "does not exist"
	}
	expected := "with change vector " + e.Expected
	if e.Expected == "" {
		expected = "expecting that it does not exist"
	}
	return fmt.Sprintf("Document %s %s, but %s was called %s. Optimistic concurrency violation, transaction will be aborted.",
		e.ID, actual, e.Verb, expected)
}

// InConflictError reports a document that has unresolved conflicting versions. Nothing was written.
type InConflictError struct {
	ID          string
	LargestEtag int64 // the highest etag of its versions
	// ChangeVector is the merge of all versions' vectors. A write that expects it resolves exactly
	// these versions.
	ChangeVector string
}

func (e *InConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *InConflictError) Error() string {
	return fmt.Sprintf("Conflict detected on '%s', conflict must be resolved before the document will be accessible", e.ID)
}

// InvalidIDError reports an invalid document ID. Nothing was written.
type InvalidIDError struct {
	ID     string // truncated if it is too long
	Reason string
	// TooLong is true if the ID exceeds the length limit, and false if it is malformed.
	TooLong bool
}

func (e *InvalidIDError) Kind() fault.Kind {
	if e.TooLong {
		return fault.TooLarge
	}
	return fault.Invalid
}

func (e *InvalidIDError) Error() string { return fmt.Sprintf("document ID %q: %s", e.ID, e.Reason) }

// IdentityIDError reports a put with an ID that ends with "|". The caller must complete such an ID
// with a cluster-wide identity before the write. Nothing was written.
type IdentityIDError struct{ ID string }

func (e *IdentityIDError) Kind() fault.Kind { return fault.Invalid }

func (e *IdentityIDError) Error() string {
	return fmt.Sprintf("document ID %q: an ID that ends with \"|\" requests the next identity value, which the cluster must assign before the write",
		e.ID)
}

// MissingDocumentError reports a write to an extension of a document that does not exist. Nothing
// was written.
type MissingDocumentError struct {
	ID     string
	Reason string // the operation that is not possible; may be empty
}

func (e *MissingDocumentError) Kind() fault.Kind { return fault.Invalid }

func (e *MissingDocumentError) Error() string {
	if e.Reason == "" {
		return fmt.Sprintf("Document %s does not exist", e.ID)
	}
	return fmt.Sprintf("Document %s does not exist: %s", e.ID, e.Reason)
}

// MissingRevisionSourceError reports a request to create a revision of a document that does not
// exist. Nothing was written.
type MissingRevisionSourceError struct{ ID string }

func (e *MissingRevisionSourceError) Kind() fault.Kind { return fault.Invalid }

// Error uses the wording that RavenDB clients recognize.
func (e *MissingRevisionSourceError) Error() string {
	return fmt.Sprintf("Can't force revision creation - the document was not saved on the server yet: %s", e.ID)
}

// HiLoError reports that a HiLo range cannot be issued or returned, because the HiLo document is
// invalid or has no numbers left.
type HiLoError struct {
	ID     string // the ID of the HiLo document
	Reason string
}

func (e *HiLoError) Kind() fault.Kind { return fault.Invalid }

func (e *HiLoError) Error() string { return fmt.Sprintf("hilo document %s: %s", e.ID, e.Reason) }
