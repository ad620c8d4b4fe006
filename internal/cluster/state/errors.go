package state

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Why a definition cannot be changed, after its name.
const (
	IsServerWide     = "is server-wide: change it for all databases, or exclude this one there"
	changedMeanwhile = "was changed by another request at the same time: try again"
)

// DatabaseMissingError reports a database that the cluster does not have, or that is being deleted.
type DatabaseMissingError struct{ Name string }

// Kind implements the fault package's contract.
func (e *DatabaseMissingError) Kind() fault.Kind { return fault.NotFound }

func (e *DatabaseMissingError) Error() string {
	return fmt.Sprintf("database %q does not exist", e.Name)
}

// DatabaseExistsError reports a name that is taken, perhaps in another case.
type DatabaseExistsError struct {
	Name     string   // of the existing database
	Deleting []string // nodes that have yet to delete it: then the name is free
}

// Kind implements the fault package's contract.
func (e *DatabaseExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *DatabaseExistsError) Error() string {
	if len(e.Deleting) > 0 {
		return fmt.Sprintf("database %q is being deleted, but not yet on node %s: try again later, or remove a node from the cluster that does not come back",
			e.Name, strings.Join(e.Deleting, ", "))
	}
	return fmt.Sprintf("database %q already exists", e.Name)
}

// RecordConflictError reports a record that moved on since the caller read it.
type RecordConflictError struct {
	Name             string
	Expected, Actual uint64 // etags: what the caller last saw; what is stored now
}

// Kind implements the fault package's contract.
func (e *RecordConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *RecordConflictError) Error() string {
	return fmt.Sprintf("record of database %q: expected etag %d, found %d", e.Name, e.Expected, e.Actual)
}

// InvalidNameError reports a name that no database can have.
type InvalidNameError struct{ Name, Why string }

// Kind implements the fault package's contract.
func (e *InvalidNameError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidNameError) Error() string { return fmt.Sprintf("database name %q %s", e.Name, e.Why) }

// LockModeError reports a database that is protected from deletion.
type LockModeError struct{ Name string }

// Kind implements the fault package's contract.
func (e *LockModeError) Kind() fault.Kind { return fault.Conflict }

func (e *LockModeError) Error() string {
	return fmt.Sprintf("database %q cannot be deleted because of the set lock mode (PreventDeletesError)", e.Name)
}

// InvalidCommandError reports a command with a part that makes no sense. Nothing was changed.
type InvalidCommandError struct {
	Field string // which part: "Record", "Settings", …
	Why   string
}

// Kind implements the fault package's contract.
func (e *InvalidCommandError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidCommandError) Error() string { return e.Field + ": " + e.Why }

// NodeMissingError reports a node tag that is not in the cluster, or does not hold the database.
type NodeMissingError struct {
	Tag      string
	Database string // empty: the node is not in the cluster
}

// Kind implements the fault package's contract.
func (e *NodeMissingError) Kind() fault.Kind { return fault.Invalid }

func (e *NodeMissingError) Error() string {
	if e.Database != "" {
		return fmt.Sprintf("database %q has no replica on node %q", e.Database, e.Tag)
	}
	return fmt.Sprintf("the cluster has no node %q", e.Tag)
}

// NodeExistsError reports a node that cannot join because there is one already.
type NodeExistsError struct {
	Tag  string
	Same bool // it is the very one that wants to join
}

// Kind implements the fault package's contract.
func (e *NodeExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *NodeExistsError) Error() string {
	if e.Same {
		return fmt.Sprintf("the node is in the cluster already, as %s", e.Tag)
	}
	return fmt.Sprintf("another node is called %s: choose another tag, or none", e.Tag)
}

// ReplicaExistsError reports a node that cannot get a copy of a database.
type ReplicaExistsError struct {
	Name   string // of the database
	Tag    string // empty: no node can
	Leaves bool   // it is deleting the copy that it had
}

// Kind implements the fault package's contract.
func (e *ReplicaExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *ReplicaExistsError) Error() string {
	switch {
	case e.Tag == "":
		return fmt.Sprintf("database %q already exists on all the nodes of the cluster", e.Name)
	case e.Leaves:
		return fmt.Sprintf("node %s is still deleting its copy of database %q: try again later", e.Tag, e.Name)
	}
	return fmt.Sprintf("database %q already exists on node %s", e.Name, e.Tag)
}

// DecodeError reports stored bytes of this package that cannot be read: a log entry or a snapshot.
type DecodeError struct {
	What  string
	Cause error
}

// Kind implements the fault package's contract.
func (e *DecodeError) Kind() fault.Kind { return fault.Corrupt }

// Unwrap returns what was wrong with the bytes.
func (e *DecodeError) Unwrap() error { return e.Cause }

func (e *DecodeError) Error() string { return fmt.Sprintf("decode %s: %v", e.What, e.Cause) }

// NewerVersionError reports a log entry or a snapshot that a newer server wrote. Going on would mean to guess.
type NewerVersionError struct {
	What           string
	Version, Known int // 0: What as such is unknown here
}

// Kind implements the fault package's contract.
func (e *NewerVersionError) Kind() fault.Kind { return fault.Unavailable }

func (e *NewerVersionError) Error() string {
	if e.Version == 0 {
		return fmt.Sprintf("%s was written by a newer version of Rookery: start that version, or a later one", e.What)
	}
	return fmt.Sprintf("%s has version %d, this server knows up to %d: start a newer server", e.What, e.Version, e.Known)
}
