package docapi

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// IncompleteIDError reports an ID in a cluster-wide transaction that asks the server to append a
// number. Clients match its message.
type IncompleteIDError struct {
	id        string
	separator byte
}

func (e *IncompleteIDError) Kind() fault.Kind { return fault.Invalid }

func (e *IncompleteIDError) Error() string {
	return fmt.Sprintf("Document id %s cannot end with '|' or '%c' as part of cluster transaction", e.id, e.separator)
}

// tooFewReplicasError reports a write that must reach more nodes than the database has replicas on.
type tooFewReplicasError struct{ wanted, others int }

func (e *tooFewReplicasError) Kind() fault.Kind { return fault.Timeout }

func (e *tooFewReplicasError) Error() string {
	if e.others == 0 {
		return fmt.Sprintf("the batch must be replicated to %s, but this database has no replicas: nothing was written",
			formatOtherNodes(e.wanted))
	}
	return fmt.Sprintf("the batch must be replicated to %s, but this database is on only %s: nothing was written",
		formatOtherNodes(e.wanted), formatOtherNodes(e.others))
}

// replicationTimeoutError reports that a batch was committed on this node, but too few other nodes
// confirmed it in time.
type replicationTimeoutError struct {
	wanted, confirmed int
	timeout           time.Duration
}

func (e *replicationTimeoutError) Kind() fault.Kind { return fault.Timeout }

func (e *replicationTimeoutError) Error() string {
	return fmt.Sprintf("the batch was written, but could not verify that it was replicated to %s within %v: %d confirmed it; the others receive it when they can be reached",
		formatOtherNodes(e.wanted), e.timeout, e.confirmed)
}

func formatOtherNodes(n int) string {
	if n == 1 {
		return "1 other node"
	}
	return fmt.Sprintf("%d other nodes", n)
}

// attachmentNotFoundError reports a request for an attachment that does not exist. Clients turn it
// into null.
type attachmentNotFoundError struct{ id, name string }

func (e *attachmentNotFoundError) Kind() fault.Kind { return fault.NotFound }

func (e *attachmentNotFoundError) Error() string {
	return fmt.Sprintf("attachment %q does not exist on document %q", e.name, e.id)
}

// RangeError reports a Range header that is malformed or outside the attachment.
type RangeError struct {
	header string
	length int64
}

func (e *RangeError) Kind() fault.Kind { return fault.Invalid }

func (e *RangeError) Error() string {
	return fmt.Sprintf("header Range is %q, which is outside the attachment's %d bytes: expected a range such as bytes=0-99",
		e.header, e.length)
}
