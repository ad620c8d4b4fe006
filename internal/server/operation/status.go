package operation

import (
	"time"

	"github.com/rookerydb/rookery/internal/server/security/access"
)

// ID identifies an operation on one node.
type ID int64

// State is the life cycle state of an operation.
type State uint8

// The states. An ID that is reserved but not used yet is InProgress, because its work is about to
// arrive.
const (
	InProgress State = iota
	Completed
	Canceled
	Faulted
)

// String returns the name of the state in the client protocol.
func (s State) String() string {
	return [...]string{"InProgress", "Completed", "Canceled", "Faulted"}[s]
}

// Spec describes an operation.
type Spec struct {
	Database    string // name of the database as spelled in its record; empty for an operation of the server
	Kind        string // one word for the kind of work, such as "Compact"
	Description string // human-readable description
	// Permission is the permission that is required to start the operation, and therefore also to
	// see or kill it. Zero restricts that to operators.
	Permission access.Permission
}

// Status is a snapshot of an operation.
type Status struct {
	ID ID
	Spec
	State      State
	StartedAt  time.Time // zero while the ID is only reserved
	EndedAt    time.Time // zero until the operation ends
	Progress   any       // last reported value; nil if there is none yet
	Result     any       // set if State is Completed
	Err        error     // set if State is Faulted or Canceled
	Cancelling bool      // Kill was called, but the work has not returned yet
}
