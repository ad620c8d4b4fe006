// Package fault classifies errors into a small, closed set of kinds.
//
// An error gets its kind from [Errorf], or from a method Kind() fault.Kind. The function [Of] finds
// the kind through any wrapping. The table from kinds to HTTP statuses is in package api.
package fault

import (
	"context"
	"errors"
)

// A Kind is a class of errors. It indicates what the caller can do about the error.
type Kind uint8

// The kinds of errors. Internal is the zero value, so an unclassified error counts as a server bug.
const (
	Internal        Kind = iota // a bug in Rookery
	Invalid                     // the request is malformed; retrying cannot help
	Unauthenticated             // the caller's identity is unknown
	Forbidden                   // the caller is known but lacks permission
	NotFound                    // the requested item does not exist
	Conflict                    // the item has changed, already exists, or is in the wrong state
	TooLarge                    // a documented limit was exceeded
	Timeout                     // timed out or canceled; the outcome may be unknown
	Unavailable                 // a resource is closed, full or loading; may succeed later
	Corrupt                     // stored data differs from what was written
)

var kindNames = [...]string{
	"internal", "invalid", "unauthenticated", "forbidden", "not found", "conflict",
	"too large", "timeout", "unavailable", "corrupt",
}

// String returns the kind in lower-case words.
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "unknown"
}

// Of returns the kind of the outermost error in err's chain that has a Kind method. If there is
// none, it returns Timeout for context errors and Internal for all others.
func Of(err error) Kind {
	var kinded interface{ Kind() Kind }
	if errors.As(err, &kinded) {
		return kinded.Kind()
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return Timeout
	}
	return Internal
}
