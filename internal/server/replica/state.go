package replica

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Condition says whether a replica can serve clients. See ADR 0176.
type Condition string

// The conditions of a replica.
const (
	Serving Condition = "Serving"
	Behind  Condition = "Behind"  // it lacks acknowledged writes, and is receiving them
	Stuck   Condition = "Stuck"   // it cannot store writes
	Damaged Condition = "Damaged" // its files are corrupt
)

// State is the one source from which responses, health reports, readiness and alerts learn the
// condition of a replica.
type State struct {
	Condition Condition
	Cause     error // nil if the replica is serving
}

// NotServingError tells a client to use another replica.
type NotServingError struct {
	Name string
	State
}

func (*NotServingError) Kind() fault.Kind { return fault.Unavailable }

func (e *NotServingError) Error() string {
	return fmt.Sprintf("the replica of database %q on this node has the state %s, so use another node: %v",
		e.Name, e.Condition, e.Cause)
}
