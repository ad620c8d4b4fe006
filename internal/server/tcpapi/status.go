package tcpapi

import (
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// exceptions is how the names begin by which clients tell errors apart.
const exceptions = "Raven.Client.Exceptions."

// message is any that the server sends after the handshake, except those of a batch.
type message struct {
	Type      string
	Status    string         `json:",omitempty"`
	Message   string         `json:",omitempty"`
	Exception string         `json:",omitempty"`
	Data      map[string]any `json:",omitempty"`
}

// waitedError is a refusal, with the time that the worker has waited for it.
type waitedError struct {
	error
	waited time.Duration
}

func (e *waitedError) Unwrap() error { return e.error }

// lastMessage returns what a client is told about the end of its connection, if anything.
func lastMessage(err error, tag string) (m message, ok bool) {
	status := func(name string, data map[string]any) (message, bool) {
		return message{Type: "ConnectionStatus", Status: name, Message: err.Error(), Exception: err.Error(), Data: data}, true
	}
	failure := func(exception string) (message, bool) {
		return message{Type: "Error", Message: err.Error(), Exception: exceptions + exception + ": " + err.Error()}, true
	}
	if closed, ok := errors.AsType[*subscription.ClosedError](err); ok {
		return status("Closed", map[string]any{"CanReconnect": closed.CanReconnect})
	}
	if elsewhere, ok := errors.AsType[*subscription.ElsewhereError](err); ok {
		return status("Redirect", redirect(tag, elsewhere.Tag, err))
	}
	switch {
	case isOfConnection(err):
		return message{}, false
	case errors.Is(err, errStopping), is[*replica.ServerClosedError](err): // not Closed, after which some clients never come back
		return status("Redirect", redirect(tag, "", err))
	case errors.Is(err, errRevoked): // the next attempt is refused with the type and the reason that clients know
		return status("Closed", map[string]any{"CanReconnect": true})
	case is[*subscription.InUseError](err):
		return status("InUse", nil)
	case is[*subscription.MissingError](err):
		return status("NotFound", nil)
	case is[*subscription.InvalidError](err):
		return status("Invalid", nil)
	case is[*subscription.BatchExpiredError](err):
		return status("ConcurrencyReconnect", nil)
	case is[*state.DatabaseMissingError](err):
		return failure("Database.DatabaseDoesNotExistException")
	case is[*replica.DisabledError](err):
		return failure("Database.DatabaseDisabledException")
	}
	return failure("RavenException")
}

// redirect has its members in both spellings: the Node.js client reads them in camel case, and only prints the reasons. to is empty if it is not known.
func redirect(from, to string, why error) map[string]any {
	var target any
	if to != "" {
		target = to
	}
	var waited time.Duration
	if refusal, ok := errors.AsType[*waitedError](why); ok {
		waited = refusal.waited
	}
	return map[string]any{
		"CurrentTag": from, "RedirectedTag": target, "Reasons": map[string]string{from: why.Error()},
		"currentTag": from, "redirectedTag": target, "reasons": why.Error(),
		"RegisterConnectionDurationInTicks": waited.Nanoseconds() / 100,
	}
}

// isOfConnection tells whether nobody is left to hear of err.
func isOfConnection(err error) bool {
	for _, other := range []error{errToldAlready, errGone, errSilent, errStalled, errSlow, errCrowded} {
		if errors.Is(err, other) {
			return true
		}
	}
	return false
}

// isDefect tells whether err is for the operator to look at.
func isDefect(err error) bool {
	m, told := lastMessage(err, "")
	kind := fault.Of(err)
	return told && m.Type == "Error" && (kind == fault.Internal || kind == fault.Corrupt)
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
