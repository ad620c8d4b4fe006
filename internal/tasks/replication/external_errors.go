package replication

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// errHungUp stands for the end of a connection in the status.
var errHungUp = errors.New("the other side has closed the connection")

// RefusedError reports that one side of a session between groups does not accept the other, or what it has sent. Trying again at once rarely helps.
type RefusedError struct {
	Why     string
	ByOther bool // the other side has refused
}

// Kind implements the fault package's contract.
func (e *RefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *RefusedError) Error() string {
	if e.ByOther {
		return "the other database has ended the replication: " + e.Why
	}
	return e.Why
}
