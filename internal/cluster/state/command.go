package state

import (
	"encoding/json"
	"time"
)

// Command is a change that can be proposed to the cluster. It is one of the command types of this
// package, or a values.Command. The result of a command depends only on the command and the State:
// applying it uses neither the clock nor randomness.
type Command interface {
	// Type returns the command's name in the log. The name never changes.
	Type() string
}

// CreateDatabase creates a database. Errors: *DatabaseExistsError, *InvalidNameError,
// *InvalidCommandError, *NodeMissingError.
type CreateDatabase struct {
	Name   string
	Record json.RawMessage `json:",omitempty"` // as the client sent it; empty, or a JSON object
	// ReplicationFactor is the number of replicas; 0 means 1. It is ignored if the record's
	// topology names members.
	ReplicationFactor int
	// Encrypted is set by the server once it has checked that the database can be encrypted. A
	// record that asks for encryption is rejected without it, so that such a database is never
	// stored in plaintext.
	Encrypted bool `json:",omitempty"`
	// Prefer is the tag of the node that should be the first member, if the record names no
	// members.
	Prefer string `json:",omitempty"`
	// The values for Database.ID, Topology.TopologyID and Topology.ClusterTransactionID, each 22
	// characters of base64. Cluster.Propose fills in the empty ones at random.
	DatabaseID, TopologyID, ClusterTransactionID string
}

// UpdateDatabase replaces a database's record. The name, IDs, topology and deletion state stay the
// same. Errors: *DatabaseMissingError, *RecordConflictError, *InvalidCommandError.
type UpdateDatabase struct {
	Name   string
	Record json.RawMessage `json:",omitempty"`
	// Expected is the etag that the record must have; 0 means any.
	Expected uint64
}

// DeleteDatabases starts to delete databases. They become invisible at once. Each node that has a
// replica then closes it, erases its files if HardDelete is set, and proposes ConfirmDeletion. If
// FromNodes names only some nodes of a group, only their replicas are deleted, and the database
// stays visible.
//
// The command is atomic, and fails with a *DatabaseMissingError, *LockModeError or
// *NodeMissingError. A database with the lock mode PreventDeletesIgnore is not deleted, which its
// outcome reports.
type DeleteDatabases struct {
	Names      []string
	HardDelete bool
	FromNodes  []string // tags of the nodes whose replicas to delete; empty means all nodes
	// ignore the lock mode; set when the node in FromNodes is being removed from the cluster
	IgnoreLock bool `json:",omitempty"`
}

// ConfirmDeletion records that the node with the given Tag has deleted its replica. It has no
// effect if the replica is not being deleted, or if the name now belongs to another database.
type ConfirmDeletion struct {
	Name, DatabaseID, Tag string
}

// SetDisabled disables or enables databases. A database that does not exist is reported in its
// outcome, and is not an error.
type SetDisabled struct {
	Names    []string
	Disabled bool
}

// SetLockMode sets the deletion protection of databases. It is atomic. Errors:
// *DatabaseMissingError, *InvalidCommandError.
type SetLockMode struct {
	Names []string
	Mode  LockMode
}

// PutSettings replaces a database's settings. Null values are dropped. Errors:
// *DatabaseMissingError, *RecordConflictError, *InvalidCommandError.
type PutSettings struct {
	Name     string
	Settings json.RawMessage `json:",omitempty"` // a JSON object with string values
	// Expected is the etag that the record must have; 0 means any. See State.ChecksRecordEtags.
	Expected uint64 `json:",omitempty"`
}

// PutClientConfiguration replaces the client configuration of a database. If Name is empty, it
// replaces the server-wide configuration, which applies to databases without their own. An empty or
// null Configuration removes it. Errors: *DatabaseMissingError, *InvalidCommandError.
type PutClientConfiguration struct {
	Name          string
	Configuration json.RawMessage `json:",omitempty"` // a JSON object; its Etag is ignored
}

// PutRecordFields replaces individual opaque properties of a database's record, such as Revisions
// or Expiration. A null value removes the property. Errors: *DatabaseMissingError,
// *RecordConflictError, and *InvalidCommandError for a property that has its own command.
type PutRecordFields struct {
	Name   string
	Fields json.RawMessage `json:",omitempty"` // a JSON object
	// Expected is the etag that the record must have; 0 means any. See State.ChecksRecordEtags.
	Expected uint64 `json:",omitempty"`
}

// Type returns the command's name in the log.
func (CreateDatabase) Type() string { return "CreateDatabase" }

// Type returns the command's name in the log.
func (UpdateDatabase) Type() string { return "UpdateDatabase" }

// Type returns the command's name in the log.
func (DeleteDatabases) Type() string { return "DeleteDatabases" }

// Type returns the command's name in the log.
func (ConfirmDeletion) Type() string { return "ConfirmDeletion" }

// Type returns the command's name in the log.
func (SetDisabled) Type() string { return "SetDisabled" }

// Type returns the command's name in the log.
func (SetLockMode) Type() string { return "SetLockMode" }

// Type returns the command's name in the log.
func (PutSettings) Type() string { return "PutSettings" }

// Type returns the command's name in the log.
func (PutClientConfiguration) Type() string { return "PutClientConfiguration" }

// Type returns the command's name in the log.
func (PutRecordFields) Type() string { return "PutRecordFields" }

// IsEncodableTime reports whether t can be encoded as RFC 3339 in UTC, which requires a year of
// four digits.
func IsEncodableTime(t time.Time) bool {
	year := t.UTC().Year()
	return year >= 0 && year <= 9999
}
