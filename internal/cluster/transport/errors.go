package transport

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// FrameError reports bytes that no node sends. The connection ends.
type FrameError struct{ Why string }

// Kind implements the fault package's contract.
func (e *FrameError) Kind() fault.Kind { return fault.Invalid }

func (e *FrameError) Error() string { return "received an invalid frame: " + e.Why }

// MessageTooLargeError reports a message above what one side takes.
type MessageTooLargeError struct{ Bytes int }

// Kind implements the fault package's contract.
func (e *MessageTooLargeError) Kind() fault.Kind { return fault.TooLarge }

func (e *MessageTooLargeError) Error() string {
	return fmt.Sprintf("a message of %d bytes or more is too large for a connection between nodes", e.Bytes)
}

// RefusedError reports that one side does not want the connection. Both log it.
type RefusedError struct {
	By     string // the address or node that refused; empty: this node
	Reason string
	Remedy string // what an operator does about it; may be empty
	// Removed says that the node was a member of the cluster, and is none any more.
	Removed bool
	// Behind says that the cluster has recovered without the node, which can join again.
	Behind bool
	// Copied says that the node has the identity of a member, and not its newest data.
	Copied bool
	// MayHandOver says that such a copy may still send its writes. It is not sent to the other node.
	MayHandOver bool
	// Outdated says that the node's build does not know the cluster version.
	Outdated bool

	foreign  bool // this node refused one of another cluster
	byMember bool // the refusal came from the member that was dialed, not from another server at its address
}

// Kind implements the fault package's contract.
func (e *RefusedError) Kind() fault.Kind { return fault.Forbidden }

func (e *RefusedError) Error() string {
	text := "connection refused"
	if e.By != "" {
		text += " by " + e.By
	}
	text += ": " + e.Reason
	if e.Remedy != "" {
		text += "; " + e.Remedy
	}
	return text
}

// UnknownNodeError reports that nobody has said where a node can be reached.
type UnknownNodeError struct{ RaftID uint64 }

// Kind implements the fault package's contract.
func (e *UnknownNodeError) Kind() fault.Kind { return fault.Unavailable }

func (e *UnknownNodeError) Error() string {
	return fmt.Sprintf("no address is known of the node with the Raft id %x", e.RaftID)
}

// ClosedError reports a call after Close.
type ClosedError struct{}

// Kind implements the fault package's contract.
func (e *ClosedError) Kind() fault.Kind { return fault.Unavailable }

func (e *ClosedError) Error() string { return "this node has closed its connections to others" }
