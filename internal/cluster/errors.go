package cluster

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ClosedError reports a call on a cluster that is closed or closing.
type ClosedError struct{}

func (e *ClosedError) Kind() fault.Kind { return fault.Unavailable }

func (e *ClosedError) Error() string { return "the cluster's log is closed" }

// FailedError reports that the Raft loop has failed. The node applies no commands until the server
// restarts, but open databases keep working.
type FailedError struct{ Cause error }

func (e *FailedError) Kind() fault.Kind { return fault.Unavailable }

func (e *FailedError) Unwrap() error { return e.Cause }

func (e *FailedError) Error() string { return fmt.Sprintf("the cluster's log has failed: %v", e.Cause) }

// LogReplacedError reports that this node has joined another cluster or left its own, so earlier
// log indexes no longer apply.
type LogReplacedError struct{}

func (e *LogReplacedError) Kind() fault.Kind { return fault.Unavailable }

func (e *LogReplacedError) Error() string { return "this node has joined another cluster: try again" }

// UncertainError reports a command that may or may not take effect. Every other error from Propose
// means that the command had no effect and never will.
type UncertainError struct {
	Command string // the command's type
	Cause   error  // why the proposer stopped waiting for the result
}

// Kind returns the kind of the cause.
func (e *UncertainError) Kind() fault.Kind { return fault.Of(e.Cause) }

func (e *UncertainError) Unwrap() error { return e.Cause }

func (e *UncertainError) Error() string {
	return fmt.Sprintf("the outcome of the cluster command %s is unknown: it may still take effect (%v); check whether it took effect before you repeat it",
		e.Command, e.Cause)
}

// errLostContact is the cause of an *UncertainError on a node that was partitioned or fell far
// behind, and so did not see every committed entry.
var errLostContact = fault.Errorf(fault.Timeout, "this node lost contact with the cluster while the command was under way")

// JoinError reports a node that cannot join this cluster.
type JoinError struct {
	Node   string // the node's address
	Reason string
	Remedy string
	// Forming reports whether the node is forming its own cluster: it has added other nodes, which
	// have not joined yet. This happens when two nodes are configured to join each other.
	Forming bool
}

func (e *JoinError) Kind() fault.Kind { return fault.Conflict }

func (e *JoinError) Error() string {
	text := fmt.Sprintf("the node at %s cannot join: %s", e.Node, e.Reason)
	if e.Node == "" { // the error comes from the joining node itself
		text = "the node cannot join: " + e.Reason
	}
	if e.Remedy != "" {
		text += "; " + e.Remedy
	}
	return text
}

// NoMajorityError reports a request that failed because too few voters respond.
type NoMajorityError struct {
	Unreachable []string // tags of the unreachable voters
	// Voters is the number of all voters, including the unreachable ones.
	Voters int
	Cause  error // the underlying error; an *UncertainError if a command may still take effect
}

func (e *NoMajorityError) Kind() fault.Kind { return fault.Unavailable }

func (e *NoMajorityError) Unwrap() error { return e.Cause }

func (e *NoMajorityError) Error() string {
	subject := "node " + strings.Join(e.Unreachable, ", ") + " is"
	if len(e.Unreachable) > 1 {
		subject = "nodes " + strings.Join(e.Unreachable, ", ") + " are"
	}
	return fmt.Sprintf("this needs a majority, %d of %d voting nodes, and %s unreachable (%v). If the majority "+
		"is lost for good, see 'rookery cluster recover --help'",
		e.Voters/2+1, e.Voters, subject, e.Cause)
}
