package state

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Reasons why a definition cannot be changed. In an error message, they follow the definition's
// name.
const (
	ReasonServerWide       = "is server-wide: change it for all databases, or exclude this one there"
	reasonConcurrentChange = "was changed by another request at the same time: try again"
)

// DatabaseMissingError reports a database that the cluster does not have, or that is being deleted.
type DatabaseMissingError struct{ Name string }

func (e *DatabaseMissingError) Kind() fault.Kind { return fault.NotFound }

func (e *DatabaseMissingError) Error() string {
	return fmt.Sprintf("database %q does not exist", e.Name)
}

// DatabaseExistsError reports a database name that is taken, possibly in a different case.
type DatabaseExistsError struct {
	Name     string   // name of the existing database
	Deleting []string // nodes that must still delete it before the name is free
}

func (e *DatabaseExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *DatabaseExistsError) Error() string {
	if len(e.Deleting) > 0 {
		return fmt.Sprintf("database %q is being deleted, but not yet on node %s: try again later, or remove the node from the cluster if it is permanently down",
			e.Name, strings.Join(e.Deleting, ", "))
	}
	return fmt.Sprintf("database %q already exists", e.Name)
}

// RecordConflictError reports a record that has changed since the caller read it.
type RecordConflictError struct {
	Name             string
	Expected, Actual uint64 // the etag that the caller last saw, and the current one
}

func (e *RecordConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *RecordConflictError) Error() string {
	return fmt.Sprintf("record of database %q: expected etag %d, found %d", e.Name, e.Expected, e.Actual)
}

// InvalidNameError reports an invalid database name.
type InvalidNameError struct{ Name, Reason string }

func (e *InvalidNameError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidNameError) Error() string {
	return fmt.Sprintf("database name %q %s", e.Name, e.Reason)
}

// LockModeError reports a database that is protected from deletion.
type LockModeError struct{ Name string }

func (e *LockModeError) Kind() fault.Kind { return fault.Conflict }

func (e *LockModeError) Error() string {
	return fmt.Sprintf("database %q cannot be deleted because of the set lock mode (PreventDeletesError)", e.Name)
}

// InvalidCommandError reports a command with an invalid field. Nothing was changed.
type InvalidCommandError struct {
	Field  string // the invalid field, such as "Record" or "Settings"
	Reason string
}

func (e *InvalidCommandError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidCommandError) Error() string { return e.Field + ": " + e.Reason }

// NodeMissingError reports a node that is not in the cluster, or has no replica of the database.
type NodeMissingError struct {
	Tag      string
	Database string // empty if the node is not in the cluster
}

func (e *NodeMissingError) Kind() fault.Kind { return fault.Invalid }

func (e *NodeMissingError) Error() string {
	if e.Database != "" {
		return fmt.Sprintf("database %q has no replica on node %q", e.Database, e.Tag)
	}
	return fmt.Sprintf("the cluster has no node %q", e.Tag)
}

// NodeExistsError reports a node that cannot be added, because it or its tag is already in the
// cluster.
type NodeExistsError struct {
	Tag  string
	Same bool // the existing node is the one that is being added
}

func (e *NodeExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *NodeExistsError) Error() string {
	if e.Same {
		return fmt.Sprintf("the node is in the cluster already, as %s", e.Tag)
	}
	return fmt.Sprintf("another node is called %s: choose another tag, or none", e.Tag)
}

// ReplicaExistsError reports a node that cannot get a replica of a database, because it already has
// one.
type ReplicaExistsError struct {
	Name   string // database name
	Tag    string // empty if no node can get one
	Leaves bool   // the node is still deleting its previous replica
}

func (e *ReplicaExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *ReplicaExistsError) Error() string {
	switch {
	case e.Tag == "":
		return fmt.Sprintf("database %q already exists on all the nodes of the cluster", e.Name)
	case e.Leaves:
		return fmt.Sprintf("node %s is still deleting its replica of database %q: try again later", e.Tag, e.Name)
	}
	return fmt.Sprintf("database %q already exists on node %s", e.Name, e.Tag)
}

// DecodeError reports a log entry or a snapshot that cannot be decoded.
type DecodeError struct {
	What  string
	Cause error
}

func (e *DecodeError) Kind() fault.Kind { return fault.Corrupt }

func (e *DecodeError) Unwrap() error { return e.Cause }

func (e *DecodeError) Error() string { return fmt.Sprintf("decode %s: %v", e.What, e.Cause) }

// NewerVersionError reports a log entry or a snapshot that a newer server wrote. This server must
// stop, since it could only guess at the meaning.
type NewerVersionError struct {
	What string
	// Version is the format version that was found, and Known is the highest one that this build
	// reads. Both are 0 if this build does not know the type of the command at all.
	Version, Known int
}

func (e *NewerVersionError) Kind() fault.Kind { return fault.Unavailable }

func (e *NewerVersionError) Error() string {
	if e.Version == 0 {
		return fmt.Sprintf("%s was written by a newer version of Rookery: start that version, or a later one", e.What)
	}
	return fmt.Sprintf("%s has version %d, this server knows up to %d: start a newer server", e.What, e.Version, e.Known)
}
