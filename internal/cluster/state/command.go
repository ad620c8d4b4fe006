package state

import (
	"encoding/json"
	"time"
)

// Command is a decision that can be proposed: one of the types of this file, of nodes.go, indexes.go and code.go, or a values.Command. A command holds everything that its
// outcome depends on besides the State: no clock and no chance is asked when it is applied.
type Command interface {
	// Type is the command's name in the log. It never changes.
	Type() string
}

// CreateDatabase makes a database. Errors: *DatabaseExistsError, *InvalidNameError, *InvalidCommandError,
// *NodeMissingError.
type CreateDatabase struct {
	Name   string
	Record json.RawMessage `json:",omitempty"` // as a client put it; empty, or a JSON object
	// ReplicationFactor is how many nodes hold it; 0 means 1. Ignored when the record's topology names members.
	ReplicationFactor int
	// Encrypted is set by the server that has seen to it that a database may be encrypted. A record that asks for it without
	// that is refused: one that was asked to be encrypted must not be kept in plain.
	Encrypted bool `json:",omitempty"`
	// Prefer is the tag of a node that is to be the first of those that hold it, if the record names none.
	Prefer string `json:",omitempty"`
	// Ids, each 22 characters of base64. Propose fills those that are empty.
	DatabaseID, TopologyID, ClusterTransactionID string
}

// UpdateDatabase replaces a database's record; name, ids, topology and deletion stay. Errors: *DatabaseMissingError,
// *RecordConflictError, *InvalidCommandError.
type UpdateDatabase struct {
	Name   string
	Record json.RawMessage `json:",omitempty"`
	// Expected is the record's etag as the caller knows it; 0 means any.
	Expected uint64
}

// DeleteDatabases begins to delete databases: they are gone for everybody at once, and each node that holds a copy
// closes it, erases it when HardDelete says so, and proposes ConfirmDeletion. All or none: *DatabaseMissingError,
// *LockModeError, *NodeMissingError. A database locked with PreventDeletesIgnore stays; its outcome says so.
type DeleteDatabases struct {
	Names      []string
	HardDelete bool
	FromNodes  []string // tags; empty means from all
	IgnoreLock bool     `json:",omitempty"` // the nodes leave the cluster, which no lock mode prevents
}

// ConfirmDeletion says that the node called Tag holds nothing of a deleted database any more. It does nothing when the
// database is not being deleted, or is another one of the same name.
type ConfirmDeletion struct {
	Name, DatabaseID, Tag string
}

// SetDisabled opens or closes databases for use. Those that do not exist are told in their outcome; no error.
type SetDisabled struct {
	Names    []string
	Disabled bool
}

// SetLockMode protects databases from deletion, or not. All or none: *DatabaseMissingError, *InvalidCommandError.
type SetLockMode struct {
	Names []string
	Mode  LockMode
}

// PutSettings replaces a database's settings. Null values are left out. Errors: *DatabaseMissingError,
// *InvalidCommandError.
type PutSettings struct {
	Name     string
	Settings json.RawMessage `json:",omitempty"` // a JSON object of texts
}

// PutClientConfiguration replaces what clients are told, for one database, or for all that have none of their own when
// Name is empty. An empty or null Configuration removes it. Errors: *DatabaseMissingError, *InvalidCommandError.
type PutClientConfiguration struct {
	Name          string
	Configuration json.RawMessage `json:",omitempty"` // a JSON object; its Etag is ignored
}

// PutRecordFields replaces single members of a database's record that the cluster only keeps, such as Revisions or
// Expiration. A null value removes one. Errors: *DatabaseMissingError, *InvalidCommandError for members that have a
// command of their own.
type PutRecordFields struct {
	Name   string
	Fields json.RawMessage `json:",omitempty"` // a JSON object
}

// Type implements Command.
func (CreateDatabase) Type() string { return "CreateDatabase" }

// Type implements Command.
func (UpdateDatabase) Type() string { return "UpdateDatabase" }

// Type implements Command.
func (DeleteDatabases) Type() string { return "DeleteDatabases" }

// Type implements Command.
func (ConfirmDeletion) Type() string { return "ConfirmDeletion" }

// Type implements Command.
func (SetDisabled) Type() string { return "SetDisabled" }

// Type implements Command.
func (SetLockMode) Type() string { return "SetLockMode" }

// Type implements Command.
func (PutSettings) Type() string { return "PutSettings" }

// Type implements Command.
func (PutClientConfiguration) Type() string { return "PutClientConfiguration" }

// Type implements Command.
func (PutRecordFields) Type() string { return "PutRecordFields" }

// Writable reports whether t can be written as RFC 3339 text, which has years of four digits, in UTC.
func Writable(t time.Time) bool {
	year := t.UTC().Year()
	return year >= 0 && year <= 9999
}
