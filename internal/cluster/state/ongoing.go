package state

import (
	"encoding/json"
	"time"
)

// The kinds of ongoing tasks, under the names that clients use for their types.
const (
	RavenEtlKind         = "RavenEtl"
	SQLEtlKind           = "SqlEtl"
	OlapEtlKind          = "OlapEtl"
	ElasticSearchEtlKind = "ElasticSearchEtl"
	QueueEtlKind         = "QueueEtl"
	QueueSinkKind        = "QueueSink"
	ReplicationKind      = "Replication"
	HubKind              = "PullReplicationAsHub"
	SinkKind             = "PullReplicationAsSink"
)

// OngoingTask defines work that moves data between a database and another system. Its task says whether it is disabled, and where it runs.
type OngoingTask struct {
	Key  uint64 // the log index of its creation. Positions, fences and dead letters go by it
	ID   uint64 // what clients call TaskId: Key, but an ETL task gets a new one with each change
	Etag uint64 // the log index of its last change

	Kind, Name       string
	CreatedAt        time.Time
	ConnectionString ConnectionName  `json:",omitzero"` // a hub has none
	ServerWide       bool            `json:",omitempty"`
	Definition       json.RawMessage // an object as it was put, without secrets and without what the fields here and its Task say; the cluster only keeps it
	Secrets          []byte          `json:",omitempty"` // as the server has sealed them
}

// Task returns the name of the task that runs t.
func (t OngoingTask) Task() TaskName { return TaskName{Kind: t.Kind, Name: t.Name} }

// ConnectionName tells a connection string from the others of its database.
type ConnectionName struct{ Type, Name string }

// ConnectionString says how another system is reached. Tasks only name it, so that their definitions can move between environments.
type ConnectionString struct {
	ConnectionName
	Etag uint64 // the log index of its last change
	// ByOperator says that an operator has approved what it asks of the node that uses it: a folder, a program, a secret or the certificate of the server.
	ByOperator bool            `json:",omitempty"`
	Definition json.RawMessage // an object, with masks in the place of secrets; the cluster only keeps it
	Secrets    []byte          `json:",omitempty"` // as the server has sealed them
}
