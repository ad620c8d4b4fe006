package subscription

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// MissingError reports a subscription that does not exist, or was deleted.
type MissingError struct{ Name string }

// Kind implements the fault package's contract.
func (e *MissingError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingError) Error() string { return fmt.Sprintf("subscription %q does not exist", e.Name) }

// InUseError reports a worker that was refused or replaced, because another one has the subscription.
type InUseError struct{ Name, Reason string }

// Kind implements the fault package's contract.
func (e *InUseError) Kind() fault.Kind { return fault.Conflict }

func (e *InUseError) Error() string {
	return fmt.Sprintf("subscription %q is in use: %s", e.Name, e.Reason)
}

// ClosedError reports a worker that the server has refused or ended.
type ClosedError struct {
	Name, Reason string
	CanReconnect bool // connecting again may work
	NoDocsLeft   bool // the worker had asked for it, with CloseWhenNoDocsLeft
}

// Kind implements the fault package's contract.
func (e *ClosedError) Kind() fault.Kind {
	if e.CanReconnect {
		return fault.Unavailable
	}
	return fault.Conflict
}

func (e *ClosedError) Error() string {
	return fmt.Sprintf("subscription %q is closed: %s", e.Name, e.Reason)
}

// ElsewhereError reports that this node does not serve the subscription.
type ElsewhereError struct {
	Name string
	Tag  string // of the node that does; empty: unknown
	Why  string
}

// Kind implements the fault package's contract.
func (e *ElsewhereError) Kind() fault.Kind { return fault.Unavailable }

func (e *ElsewhereError) Error() string {
	if e.Tag == "" {
		return fmt.Sprintf("no node serves subscription %q right now: %s", e.Name, e.Why)
	}
	return fmt.Sprintf("node %s serves subscription %q (%s)", e.Tag, e.Name, e.Why)
}

// InvalidError reports a definition that cannot be served, or a request of a worker that makes no sense.
type InvalidError struct{ Name, Reason string }

// Kind implements the fault package's contract.
func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return fmt.Sprintf("subscription %q: %s", e.Name, e.Reason) }

// BatchExpiredError reports a batch that is not in flight any more.
type BatchExpiredError struct{ Name, Batch string }

// Kind implements the fault package's contract.
func (e *BatchExpiredError) Kind() fault.Kind { return fault.Conflict }

func (e *BatchExpiredError) Error() string {
	return fmt.Sprintf("batch %.64q of subscription %q is not in flight: its visibility timeout has passed, its worker has left, or the subscription has moved. Its documents are delivered again", e.Batch, e.Name)
}
