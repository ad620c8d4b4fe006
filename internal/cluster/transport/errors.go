package transport

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// invalidFrame returns the error for a frame that violates the protocol.
func invalidFrame(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, "received an invalid frame: %s", fmt.Sprintf(format, args...))
}

// MessageTooLargeError reports a message that exceeds the size limit of the sender or the receiver.
type MessageTooLargeError struct{ Bytes int }

func (e *MessageTooLargeError) Kind() fault.Kind { return fault.TooLarge }

func (e *MessageTooLargeError) Error() string {
	return fmt.Sprintf("a message of %d bytes or more is too large for a connection between nodes", e.Bytes)
}

// RefusedError reports that one side has refused a connection. Both sides log it.
type RefusedError struct {
	By     string // the address or node that refused; empty if this node did
	Reason string
	Remedy string // what an operator can do about it; may be empty
	// Removed reports that the refused node was removed from the cluster.
	Removed bool
	// MissedRecovery reports that the cluster was recovered from the loss of its majority without
	// the refused node. That node can rejoin.
	MissedRecovery bool
	// IsDataCopy reports that the refused node has the identity of a member, but not that member's
	// latest data, as when it runs on a copy of the member's data directory.
	IsDataCopy bool
	// MayHandOver reports that a node refused with IsDataCopy may still send its database writes
	// to the other replicas; see Service.AllowFromCopies. This field is not sent to the other node.
	MayHandOver bool
	// OutdatedBuild reports that the refused node's build is too old to support the cluster's
	// current version (see Identity.NewestVersion).
	OutdatedBuild bool

	fromOtherCluster bool // this node refused a node of another cluster
	byMember         bool // the refusal came from the member that was dialed, not from another server at its address
}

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

// UnknownNode returns the error for a node whose address is not known.
func UnknownNode(raftID uint64) error {
	return fault.Errorf(fault.Unavailable, "no address is known for the node with the Raft ID %x", raftID)
}

// ClosedError reports a call after Close.
type ClosedError struct{}

func (e *ClosedError) Kind() fault.Kind { return fault.Unavailable }

func (e *ClosedError) Error() string { return "this node has closed its connections to others" }
