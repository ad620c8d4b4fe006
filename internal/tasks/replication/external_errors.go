package replication

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// errClosedByPeer replaces io.EOF in a peer's status.
var errHungUp = errors.New("the other side has closed the connection")

// RefusedError reports that one side of an external session rejected the other side or its data. An
// immediate retry rarely helps.
type RefusedError struct {
	Why     string
	ByOther bool // the other side rejected this one
}

func (e *RefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *RefusedError) Error() string {
	if e.ByOther {
		return "the other database has ended the replication: " + e.Why
	}
	return e.Why
}
