package web

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// IsError reports whether err is or wraps an error of type E.
func IsError[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// InvalidError reports an invalid part of a request. What names the part, such as "parameter id",
// and Want describes the value that was expected.
type InvalidError struct {
	What, Want string
	Value      string // the value as sent; empty if it is missing
	JSON       string // like Value, for a part of a JSON body
}

func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string {
	if e.JSON != "" {
		return fmt.Sprintf("%.4096s is %.4096s: expected %s", e.What, e.JSON, e.Want)
	}
	if e.Value == "" {
		return fmt.Sprintf("%s is missing: expected %s", e.What, e.Want)
	}
	return fmt.Sprintf("%.4096s is %.4096q: expected %s", e.What, e.Value, e.Want)
}

// UnsupportedError reports an option that clients can send and this version does not support.
type UnsupportedError struct {
	What string
	Hint string // what to do instead; may be empty
}

func (e *UnsupportedError) Kind() fault.Kind { return fault.Invalid }

func (e *UnsupportedError) Error() string {
	text := e.What + " is not supported in this version"
	if e.Hint != "" {
		text += ": " + e.Hint
	}
	return text
}

// bodyTooLarge returns the error for a request body of at least size bytes.
func bodyTooLarge(size, limit int64) error {
	var limitNote string
	if limit < BodyBytesMax {
		limitNote = ", an eighth of the server's memory (Memory.LimitInMb)"
	}
	return fault.Errorf(fault.TooLarge, "the request body has %d bytes or more, the limit is %d%s", size, limit, limitNote)
}

// InvalidForm returns the error for a malformed multipart body.
func InvalidForm(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, "invalid multipart/form-data body: %s", fmt.Sprintf(format, args...))
}

// BodyReadError reports a failure to read the request body.
type BodyReadError struct{ Cause error }

func (e *BodyReadError) Kind() fault.Kind { return fault.Invalid }

func (e *BodyReadError) Error() string { return "read request body: " + e.Cause.Error() }

func (e *BodyReadError) Unwrap() error { return e.Cause }

// PanicError reports that a handler panicked.
type PanicError struct {
	value any
	Stack []byte
}

func (e *PanicError) Kind() fault.Kind { return fault.Internal }

func (e *PanicError) Error() string {
	return fmt.Sprintf("internal server error: %v", e.value)
}

// MissingFeatureError reports a request for a feature that this version does not have.
type MissingFeatureError struct{ Feature, Method, Path string }

func (e *MissingFeatureError) Kind() fault.Kind { return fault.Invalid }

func (e *MissingFeatureError) Error() string {
	return fmt.Sprintf("this version does not support %s: there is no route for %s %s", e.Feature, e.Method, e.Path)
}

// SnapshotRouteError reports a snapshot token on a route that cannot read from a snapshot.
type SnapshotRouteError struct{ Method, Path string }

func (e *SnapshotRouteError) Kind() fault.Kind { return fault.Invalid }

func (e *SnapshotRouteError) Error() string {
	return fmt.Sprintf("%s %s cannot read from a snapshot: omit the header %s, or write through bulk_docs with a ReadSet",
		e.Method, e.Path, SnapshotHeader)
}
