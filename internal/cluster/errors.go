package cluster

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ClosedError reports a call on a cluster that is closed or closing.
type ClosedError struct{}

// Kind implements the fault package's contract.
func (e *ClosedError) Kind() fault.Kind { return fault.Unavailable }

func (e *ClosedError) Error() string { return "the cluster's log is closed" }

// FailedError reports that the raft loop has ended: no decision is possible until the server starts again. Databases
// that are open go on.
type FailedError struct{ Cause error }

// Kind implements the fault package's contract.
func (e *FailedError) Kind() fault.Kind { return fault.Unavailable }

// Unwrap returns why the loop ended.
func (e *FailedError) Unwrap() error { return e.Cause }

func (e *FailedError) Error() string { return fmt.Sprintf("the cluster's log has failed: %v", e.Cause) }

// MovedError reports that this node has joined another cluster: indexes of the log mean something else now.
type MovedError struct{}

// Kind implements the fault package's contract.
func (e *MovedError) Kind() fault.Kind { return fault.Unavailable }

func (e *MovedError) Error() string { return "this node has joined another cluster: ask again" }

// UncertainError reports a command of which nobody can say yet whether it takes effect. All other errors of Propose mean that it did nothing, and never will.
type UncertainError struct {
	Command string // its type
	Cause   error  // why nobody waits for the outcome
}

// Kind is that of the cause.
func (e *UncertainError) Kind() fault.Kind { return fault.Of(e.Cause) }

// Unwrap returns the cause.
func (e *UncertainError) Unwrap() error { return e.Cause }

func (e *UncertainError) Error() string {
	return fmt.Sprintf("the outcome of the cluster command %s is unknown: it may still take effect (%v); look whether it was done before you repeat it", e.Command, e.Cause)
}

// errLostContact is why a node that was far behind does not see every decision.
var errLostContact = fault.Errorf(fault.Timeout, "this node lost contact with the cluster while the command was under way")

// JoinError reports a node that cannot become one of this cluster.
type JoinError struct {
	Node   string // its address
	Reason string
	Remedy string
	// Forming says that it has taken in others, which have not arrived: two nodes can be told to join each other.
	Forming bool
}

// Kind implements the fault package's contract.
func (e *JoinError) Kind() fault.Kind { return fault.Conflict }

func (e *JoinError) Error() string {
	text := fmt.Sprintf("the node at %s cannot join: %s", e.Node, e.Reason)
	if e.Node == "" { // the node itself says so
		text = "the node cannot join: " + e.Reason
	}
	if e.Remedy != "" {
		text += "; " + e.Remedy
	}
	return text
}

// NoMajorityError reports a request that failed because too few of the nodes that vote answer.
type NoMajorityError struct {
	Silent []string // their tags
	Voters int
	Cause  error // what is known of the request
}

// Kind implements the fault package's contract.
func (e *NoMajorityError) Kind() fault.Kind { return fault.Unavailable }

// Unwrap returns the cause.
func (e *NoMajorityError) Unwrap() error { return e.Cause }

func (e *NoMajorityError) Error() string {
	who := "node " + strings.Join(e.Silent, ", ") + " is"
	if len(e.Silent) > 1 {
		who = "nodes " + strings.Join(e.Silent, ", ") + " are"
	}
	return fmt.Sprintf("this needs a majority, %d of %d voting nodes, and %s unreachable (%v). If the majority is lost for good, see 'rookery cluster recover --help'",
		e.Voters/2+1, e.Voters, who, e.Cause)
}
