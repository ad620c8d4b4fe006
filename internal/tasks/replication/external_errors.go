package replication

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// errClosedByPeer replaces io.EOF in a peer's status.
var errClosedByPeer = errors.New("the other side has closed the connection")

// RefusedError reports that one side of an external session rejected the other side or its data. An
// immediate retry rarely helps.
type RefusedError struct {
	Reason string
	Remote bool // the other side rejected this one
}

func (e *RefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *RefusedError) Error() string {
	if e.Remote {
		return "the other database has ended the replication: " + e.Reason
	}
	return e.Reason
}
