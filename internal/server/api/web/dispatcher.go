package web

import (
	"context"
	"runtime/debug"

	"github.com/rookerydb/rookery/internal/server/security/access"
)

// Dispatcher gives handlers access to the middleware and the table of errors in package api, which
// they cannot import.
type Dispatcher interface {
	// Dispatch authorizes r and runs the handler of its route.
	Dispatch(r *Request) error
	// Fail replaces the response of r with the error response for err.
	Fail(r *Request, err error)
	// StatusFor returns the status and the exception type that report err to a client.
	StatusFor(err error) ErrorStatus
	// Report runs the handler of a GET route without a client, and returns the response body.
	Report(ctx context.Context, request ReportRequest) ([]byte, error)
	// Call authorizes, audits and runs a request without a body for the caller of outer, and
	// returns the response body. route and database are as in ReportRequest.
	Call(ctx context.Context, outer *Request, method, route, database string) ([]byte, error)
}

// ReportRequest selects a response for a debug package.
type ReportRequest struct {
	Route    string // the path of a route, which may contain {db}, and a query
	Database string
	Caller   access.Caller // must have the permission of the route
}

// ErrorStatus is the HTTP status code and the exception type that report an error to a client. The
// exception type is the property Type of the error response: the name of an exception class, by
// which the RavenDB clients distinguish errors.
type ErrorStatus struct {
	Code int
	Type string
}

// CallWithRecover calls handle and turns a panic into a *PanicError, so that the client gets a
// response and the log gets the stack.
func CallWithRecover(r *Request, handle func(*Request) error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{value: v, Stack: debug.Stack()}
		}
	}()
	return handle(r)
}
