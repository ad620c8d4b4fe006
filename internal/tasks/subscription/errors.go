package subscription

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// NotFoundError reports a subscription that does not exist or was deleted.
type NotFoundError struct{ Name string }

func (e *NotFoundError) Kind() fault.Kind { return fault.NotFound }

func (e *NotFoundError) Error() string { return fmt.Sprintf("subscription %q does not exist", e.Name) }

// InUseError reports that a worker was refused or replaced because another worker has the
// subscription.
type InUseError struct{ Name, Reason string }

func (e *InUseError) Kind() fault.Kind { return fault.Conflict }

func (e *InUseError) Error() string {
	return fmt.Sprintf("subscription %q is in use: %s", e.Name, e.Reason)
}

// ClosedError reports that the server has refused or ended a worker.
type ClosedError struct {
	Name, Reason string
	CanReconnect bool // reconnecting may succeed
	NoDocsLeft   bool // the worker was ended because of CloseWhenNoDocsLeft
}

func (e *ClosedError) Kind() fault.Kind {
	if e.CanReconnect {
		return fault.Unavailable
	}
	return fault.Conflict
}

func (e *ClosedError) Error() string {
	return fmt.Sprintf("subscription %q is closed: %s", e.Name, e.Reason)
}

// NotOwnerError reports that this node does not serve the subscription.
type NotOwnerError struct {
	Name   string
	Tag    string // the node that serves it; empty if unknown
	Reason string
}

func (e *NotOwnerError) Kind() fault.Kind { return fault.Unavailable }

func (e *NotOwnerError) Error() string {
	if e.Tag == "" {
		return fmt.Sprintf("no node serves subscription %q right now: %s", e.Name, e.Reason)
	}
	return fmt.Sprintf("node %s serves subscription %q (%s)", e.Tag, e.Name, e.Reason)
}

// InvalidError reports a definition that cannot be served, or an invalid request from a worker.
type InvalidError struct{ Name, Reason string }

func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return fmt.Sprintf("subscription %q: %s", e.Name, e.Reason) }

// BatchExpiredError reports a batch that is no longer in flight.
type BatchExpiredError struct{ Name, Batch string }

func (e *BatchExpiredError) Kind() fault.Kind { return fault.Conflict }

func (e *BatchExpiredError) Error() string {
	return fmt.Sprintf("batch %.64q of subscription %q is not in flight: its visibility timeout has passed, its "+
		"worker has left, or the subscription has moved. Its documents are delivered again",
		e.Batch, e.Name)
}
