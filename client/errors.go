package client

import (
	"errors"
	"fmt"
	"strings"
)

// ErrClosed is returned by calls that are made after [Store.Close].
var ErrClosed = errors.New("the store is closed")

// A ServerError is an error response from a node. Responses of well-known classes are returned as
// more specific types, such as [*ConcurrencyError], which wrap a ServerError.
type ServerError struct {
	Status int // HTTP status code
	// Type is the server's name for the class of the error, such as
	// "Raven.Client.Exceptions.BadRequestException". It may be empty.
	Type    string
	Message string // human-readable description
	URL     string // URL of the request
	Node    string // tag of the node; may be empty
}

func (e *ServerError) Error() string {
	text := e.Message
	if text == "" {
		text = fmt.Sprintf("status %d", e.Status)
	}
	if class := e.Class(); class != "" {
		text = class + ": " + text
	}
	return text
}

// Class returns the last segment of e.Type, such as "BadRequestException".
func (e *ServerError) Class() string { return e.Type[strings.LastIndexByte(e.Type, '.')+1:] }

// A ConcurrencyError reports that a document is not at the version that the session expected.
// Nothing was saved, and the session keeps its changes.
type ConcurrencyError struct {
	*ServerError

	ID               string // document ID; may be empty
	Expected, Actual string // change vectors; an empty Expected means that no document was expected

	// Moved lists the parts of a [Store.SnapshotSession]'s read set that have changed: first
	// document IDs, then ID prefixes and collections.
	Moved []string
}

func (e *ConcurrencyError) Unwrap() error { return e.ServerError }

// A UniqueError reports that a write would have given two documents the same value in fields with
// a unique constraint. Nothing of the transaction was saved. [Store.Transact] does not retry it.
type UniqueError struct {
	*ServerError

	Constraint string   // the name of the constraint
	Fields     []string // its fields
	ID         string   // the rejected document
	OtherID    string   // the document that has the value
}

func (e *UniqueError) Unwrap() error { return e.ServerError }

// A SchemaError reports that a document does not match the JSON Schema of its collection. Nothing of
// the transaction was saved. The message has a line for each violation.
type SchemaError struct {
	*ServerError
	ID, Collection string

	violations *[]SchemaViolation // a pointer keeps the type comparable
	// HasMoreViolations reports that the document has more violations than Violations returns.
	HasMoreViolations bool
}

// A SchemaViolation is a rule of a JSON Schema that a value breaks.
type SchemaViolation struct {
	Path    string // such as Lines[2].Price; empty for the document itself
	Pointer string // the same as a JSON Pointer: /Lines/2/Price
	Keyword string // such as "minimum" or "required"
	Message string
}

// Violations returns up to 20 violations, or nil if the server has only sent a message.
func (e *SchemaError) Violations() []SchemaViolation {
	if e.violations == nil {
		return nil
	}
	return *e.violations
}

func (e *SchemaError) Unwrap() error { return e.ServerError }

// A ConflictError reports that a document was written concurrently on different nodes, and that the
// conflict has not been resolved yet.
type ConflictError struct {
	*ServerError

	ID string // document ID; may be empty
}

func (e *ConflictError) Unwrap() error { return e.ServerError }

// A DatabaseMissingError reports that the database does not exist.
type DatabaseMissingError struct {
	*ServerError

	Database string
}

func (e *DatabaseMissingError) Unwrap() error { return e.ServerError }

// A DatabaseUnavailableError reports that the database exists but cannot be used at the moment, for
// example because it is disabled, is being compacted, or is not loaded.
type DatabaseUnavailableError struct{ *ServerError }

func (e *DatabaseUnavailableError) Unwrap() error { return e.ServerError }

// A SnapshotOverError reports that the node no longer holds the snapshot of a session. To continue,
// start a new session with [Store.SnapshotSession].
type SnapshotOverError struct{ *ServerError }

func (e *SnapshotOverError) Unwrap() error { return e.ServerError }

// A TimeoutError reports that a timeout expired on the server. It does not match
// [context.DeadlineExceeded], which indicates that the caller's own deadline has passed.
type TimeoutError struct{ *ServerError }

func (e *TimeoutError) Unwrap() error { return e.ServerError }

// Timeout returns true. It follows the convention of [net.Error].
func (e *TimeoutError) Timeout() bool { return true }

// An UnsupportedError reports that the server does not support the request.
type UnsupportedError struct{ *ServerError }

func (e *UnsupportedError) Unwrap() error { return e.ServerError }

// A ScriptError reports that a script could not be parsed or failed while running.
type ScriptError struct{ *ServerError }

func (e *ScriptError) Unwrap() error { return e.ServerError }

// A QueryError reports that a query could not be parsed or lacks a parameter. The message includes
// the line and column.
type QueryError struct{ *ServerError }

func (e *QueryError) Unwrap() error { return e.ServerError }

// An IndexMissingError reports that a query refers to an index that does not exist.
type IndexMissingError struct{ *ServerError }

func (e *IndexMissingError) Unwrap() error { return e.ServerError }

// A KilledError reports that an operation was canceled, for example by [Operation.Kill].
type KilledError struct{ *ServerError }

func (e *KilledError) Unwrap() error { return e.ServerError }

// A DocumentMissingError reports an operation on a nonexistent document's attachments, counters,
// time series or similar data.
type DocumentMissingError struct{ *ServerError }

func (e *DocumentMissingError) Unwrap() error { return e.ServerError }

// An AttachmentMissingError reports that the attachment to copy or move does not exist.
type AttachmentMissingError struct{ *ServerError }

func (e *AttachmentMissingError) Unwrap() error { return e.ServerError }

// An OverflowError reports that an increment would overflow a counter, which is an int64.
type OverflowError struct{ *ServerError }

func (e *OverflowError) Unwrap() error { return e.ServerError }

// An AuthorizationError reports that the client is not authenticated, or lacks permission for the
// request.
type AuthorizationError struct{ *ServerError }

func (e *AuthorizationError) Unwrap() error { return e.ServerError }

// A NodeFailure records why one node could not serve a request. Err is a network error, a
// [*ServerError], or an error that wraps one.
type NodeFailure struct {
	URL string
	Err error
}

// A NodesDownError reports that no node could serve a request. It wraps the error of each node, so
// [errors.As] and [errors.Is] can match them.
type NodesDownError struct {
	Failures []NodeFailure // in the order in which the nodes were tried
}

func (e *NodesDownError) Error() string {
	var b strings.Builder
	b.WriteString("no node could serve the request")
	for _, f := range e.Failures {
		fmt.Fprintf(&b, "; %s: %v", f.URL, f.Err)
	}
	return b.String()
}

// Unwrap returns the errors of the individual nodes.
func (e *NodesDownError) Unwrap() []error {
	errs := make([]error, len(e.Failures))
	for i, f := range e.Failures {
		errs[i] = f.Err
	}
	return errs
}

// An UncertainError reports that a write was sent but no response arrived, so the write may or may
// not have been applied. It could not be retried on another node without the risk of applying it
// twice.
//
// To find out what happened, load the data that was written. See [Session.SaveChanges] for the
// cases in which saving again is safe.
type UncertainError struct {
	URL string
	Err error // why there was no response
}

func (e *UncertainError) Error() string {
	return fmt.Sprintf("%s: the write may or may not have been applied: %v", e.URL, e.Err)
}

func (e *UncertainError) Unwrap() error { return e.Err }

// An AnswerError reports a response that the client could not understand.
type AnswerError struct {
	URL string
	Err error
}

func (e *AnswerError) Error() string { return fmt.Sprintf("%s: invalid response: %v", e.URL, e.Err) }

func (e *AnswerError) Unwrap() error { return e.Err }

// A RequestLimitError reports that a request would exceed the session's limit. See
// [Config.MaxRequests].
type RequestLimitError struct{ Max int }

func (e *RequestLimitError) Error() string {
	return fmt.Sprintf("the session has made its %d requests: load several documents at once, include related ones, or raise MaxRequests",
		e.Max)
}

// A UsageError reports an invalid call, such as one with a bad argument. No request was sent.
type UsageError struct {
	What string // the offending argument or state
	Want string // what is required instead
}

func (e *UsageError) Error() string { return e.What + ": " + e.Want }

// A TypeError reports that the session already tracks a document as a value of a different Go type.
type TypeError struct {
	ID         string
	Have, Want string // names of the tracked type and of the requested type
}

func (e *TypeError) Error() string {
	return fmt.Sprintf("document %q is in this session as %s, not as %s: use another session, or load it Untracked", e.ID, e.Have, e.Want)
}

// A ContentError reports that a reader supplied by the caller could not be read to its end. A
// failed [Session.SaveChanges] has then saved nothing; a [BulkInsert] keeps the data that it has
// already committed.
type ContentError struct{ Err error }

func (e *ContentError) Error() string { return "read the content: " + e.Err.Error() }

func (e *ContentError) Unwrap() error { return e.Err }

// A DecodeError reports that a document could not be converted to or from its Go type.
type DecodeError struct {
	ID  string
	Err error
}

func (e *DecodeError) Error() string { return fmt.Sprintf("document %q: %v", e.ID, e.Err) }

func (e *DecodeError) Unwrap() error { return e.Err }
