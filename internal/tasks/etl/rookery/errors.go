package rookery

import (
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

const collectionMismatch = "DocumentCollectionMismatchException"

// hasErrorType reports whether the exception type in an error response is one of the given names.
// Like the official clients, it compares only the last segment of the type name.
//
// A *remote.RefusedError is any error response of the destination. A *load.RefusedError is
// narrower: it blames the documents of the batch.
func hasErrorType(e *remote.RefusedError, names ...string) bool {
	return slices.Contains(names, e.Type[strings.LastIndexByte(e.Type, '.')+1:])
}

// hasRemoteErrorType reports whether err is an error response with one of the given types.
func hasRemoteErrorType(err error, names ...string) bool {
	refused, ok := errors.AsType[*remote.RefusedError](err)
	return ok && hasErrorType(refused, names...)
}

// wrapIfBusy wraps e in a *load.BusyError if its status is 429 or 503, unless the reason is a
// missing or disabled database, which smaller batches would not help. retryAfter is the Retry-After
// header, in seconds.
func wrapIfBusy(e *remote.RefusedError, retryAfter string) error {
	if e.Status != http.StatusTooManyRequests && e.Status != http.StatusServiceUnavailable ||
		hasErrorType(e, "DatabaseDoesNotExistException", "DatabaseDisabledException") {
		return e
	}
	return &load.BusyError{RetryAfter: retry.ParseAfterHeader(retryAfter, time.Now()), Err: e}
}

// isContentError reports whether e was caused by the content of the batch, so that a retry would
// fail again. RavenDB responds to many such errors with status 500.
func isContentError(e *remote.RefusedError) bool {
	return e.Status == http.StatusRequestEntityTooLarge ||
		e.Status == http.StatusBadRequest && e.Type != "" && !hasErrorType(e, "RouteNotFoundException") ||
		hasErrorType(e, collectionMismatch, "CounterOverflowException", "ArgumentException",
			"ArgumentOutOfRangeException", "InvalidDataException", "NotSupportedException", "UniqueConstraintViolationException")
}

var entryNumberPattern = regexp.MustCompile(`^entry (\d+) of Commands: `)

// toLoadRefusal converts e to a *load.RefusedError. It identifies the change if the server's
// message contains the index of the failed command. Command 0 of the request writes the position
// and is not in c.list, so command n is c.list[n-1].
func (c *commands) toLoadRefusal(e *remote.RefusedError) error {
	refused := &load.RefusedError{Err: e}
	if m := entryNumberPattern.FindStringSubmatch(e.Message); m != nil {
		if n, _ := strconv.Atoi(m[1]); n >= 1 && n <= len(c.list) {
			refused.Changes = map[int]error{c.list[n-1].change: errors.New(e.Message[len(m[0]):])}
		}
	}
	return refused
}
