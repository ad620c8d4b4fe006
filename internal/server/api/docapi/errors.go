package docapi

import (
	"fmt"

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

func formatOtherNodes(n int) string {
	if n == 1 {
		return "1 other node"
	}
	return fmt.Sprintf("%d other nodes", n)
}

// attachmentNotFound returns the error for an attachment that does not exist.
func attachmentNotFound(id, name string) error {
	return fault.Errorf(fault.NotFound, "attachment %q does not exist on document %q", name, id)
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
