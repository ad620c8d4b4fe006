package tcpapi

import (
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// exceptionPrefix is the common prefix of the exception names by which clients distinguish errors.
const exceptionPrefix = "Raven.Client.Exceptions."

// message is any message that the server sends after the handshake, except for the messages of a
// batch.
type message struct {
	Type      string
	Status    string         `json:",omitempty"`
	Message   string         `json:",omitempty"`
	Exception string         `json:",omitempty"`
	Data      map[string]any `json:",omitempty"`
}

// connectError wraps a failure to connect a worker, with the time that the worker waited for the
// connection.
type connectError struct {
	error
	waited time.Duration
}

func (e *connectError) Unwrap() error { return e.error }

// finalMessage returns the message that explains to the client why its connection ends. tag is the
// tag of this node. ok is false if no message should be sent.
func finalMessage(err error, tag string) (m message, ok bool) {
	status := func(name string, data map[string]any) (message, bool) {
		return message{Type: "ConnectionStatus", Status: name, Message: err.Error(), Exception: err.Error(), Data: data}, true
	}
	failure := func(exception string) (message, bool) {
		return message{Type: "Error", Message: err.Error(), Exception: exceptionPrefix + exception + ": " + err.Error()}, true
	}
	if closed, ok := errors.AsType[*subscription.ClosedError](err); ok {
		return status("Closed", map[string]any{"CanReconnect": closed.CanReconnect})
	}
	if elsewhere, ok := errors.AsType[*subscription.NotOwnerError](err); ok {
		return status("Redirect", redirectData(tag, elsewhere.Tag, err))
	}
	switch {
	case isConnectionError(err):
		return message{}, false
	case errors.Is(err, errStopping), isErrorType[*replica.ServerClosedError](err):
		// Do not use the status Closed, after which some clients never reconnect.
		return status("Redirect", redirectData(tag, "", err))
	case errors.Is(err, errRevoked):
		// Let the client reconnect: its next handshake is then rejected with the error type and
		// reason that clients recognize.
		return status("Closed", map[string]any{"CanReconnect": true})
	case isErrorType[*subscription.InUseError](err):
		return status("InUse", nil)
	case isErrorType[*subscription.NotFoundError](err):
		return status("NotFound", nil)
	case isErrorType[*subscription.InvalidError](err):
		return status("Invalid", nil)
	case isErrorType[*subscription.BatchExpiredError](err):
		return status("ConcurrencyReconnect", nil)
	case isErrorType[*state.DatabaseMissingError](err):
		return failure("Database.DatabaseDoesNotExistException")
	case isErrorType[*replica.DisabledError](err):
		return failure("Database.DatabaseDisabledException")
	}
	return failure("RavenException")
}

// redirectData returns the Data of a Redirect status. targetTag is empty if the target node is
// unknown.
//
// The tags and reasons appear in both Pascal case and camel case, because older Node.js clients read
// them in camel case. These do nothing with the reasons but print them, so they get a string instead
// of a list. The time that the worker has waited to connect is sent in .NET ticks
// of 100 nanoseconds.
func redirectData(currentTag, targetTag string, cause error) map[string]any {
	var target any
	if targetTag != "" {
		target = targetTag
	}
	var waited time.Duration
	if connectErr, ok := errors.AsType[*connectError](cause); ok {
		waited = connectErr.waited
	}
	return map[string]any{
		"CurrentTag": currentTag, "RedirectedTag": target, "Reasons": []map[string]string{{currentTag: cause.Error()}},
		"currentTag": currentTag, "redirectedTag": target, "reasons": cause.Error(),
		"RegisterConnectionDurationInTicks": waited.Nanoseconds() / 100,
	}
}

// isConnectionError reports whether err means that the connection can no longer deliver a final
// message, or needs none.
func isConnectionError(err error) bool {
	for _, target := range []error{errHandshakeFailed, errDisconnected, errPeerDead, errStalled, errHandshakeTimeout, errTooManyHandshakes} {
		if errors.Is(err, target) {
			return true
		}
	}
	return false
}

// isInternalError reports whether err indicates a bug or corruption that an operator should
// investigate.
func isInternalError(err error) bool {
	m, ok := finalMessage(err, "")
	kind := fault.Of(err)
	return ok && m.Type == "Error" && (kind == fault.Internal || kind == fault.Corrupt)
}

func isErrorType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
