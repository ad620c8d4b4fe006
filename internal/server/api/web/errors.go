package web

import (
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// IsError reports whether err is or wraps an error of type E.
func IsError[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// InvalidError reports an invalid part of a request.
type InvalidError struct {
	What, Want string
	Value      string // the value as sent; empty if it is missing
	JSON       string // like Value, for a part of a JSON body
}

func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string {
	if e.JSON != "" {
		return fmt.Sprintf("%s is %s: expected %s", e.What, e.JSON, e.Want)
	}
	if e.Value == "" {
		return fmt.Sprintf("%s is missing: expected %s", e.What, e.Want)
	}
	return fmt.Sprintf("%s is %q: expected %s", e.What, e.Value, e.Want)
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

// bodyTooLargeError reports a request body that exceeds the size limit.
type bodyTooLargeError struct{ bytes, limit int64 }

func (e *bodyTooLargeError) Kind() fault.Kind { return fault.TooLarge }

func (e *bodyTooLargeError) Error() string {
	text := fmt.Sprintf("the request body has %d bytes or more, the limit is %d", e.bytes, e.limit)
	if e.limit < BodyBytesMax {
		text += ", an eighth of the server's memory (Memory.LimitInMb)"
	}
	return text
}

// FormError reports a malformed multipart body.
type FormError struct{ Reason string }

func (e *FormError) Kind() fault.Kind { return fault.Invalid }

func (e *FormError) Error() string { return "invalid multipart/form-data body: " + e.Reason }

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

// slowReaderError reports a client that read a large response too slowly, while other requests
// needed the memory that the response or its snapshot retained.
type slowReaderError struct{ waited time.Duration }

func (e *slowReaderError) Kind() fault.Kind { return fault.Unavailable }

func (e *slowReaderError) Error() string {
	return fmt.Sprintf("the client took %v to read part of the response, and others needed the memory that it kept",
		e.waited.Round(time.Second))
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
