package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// The kinds of ongoing tasks. The values are the task type names that clients use.
const (
	RavenEtlKind         = "RavenEtl"
	SQLEtlKind           = "SqlEtl"
	OlapEtlKind          = "OlapEtl"
	ElasticSearchEtlKind = "ElasticSearchEtl"
	QueueEtlKind         = "QueueEtl"
	EmbeddingsKind       = "EmbeddingsGeneration"
	QueueSinkKind        = "QueueSink"
	ReplicationKind      = "Replication"
	HubKind              = "PullReplicationAsHub"
	SinkKind             = "PullReplicationAsSink"
)

// OngoingKind describes a kind of ongoing task.
type OngoingKind struct {
	Name           string
	RecordProperty string // the record property from which clients read such tasks
	ConnectionType string // the type of their connection strings; empty if they have none
	IsEtl          bool
}

// EtlType returns the property of that name in the definition of an ETL task.
func (k OngoingKind) EtlType() string { return strings.TrimSuffix(k.Name, "Etl") }

// OngoingKinds lists all kinds of ongoing tasks. The columns are Name, RecordProperty,
// ConnectionType and IsEtl.
var OngoingKinds = []OngoingKind{
	{RavenEtlKind, "RavenEtls", "Raven", true},
	{SQLEtlKind, "SqlEtls", "Sql", true},
	{OlapEtlKind, "OlapEtls", "Olap", true},
	{ElasticSearchEtlKind, "ElasticSearchEtls", "ElasticSearch", true},
	{QueueEtlKind, "QueueEtls", "Queue", true},
	{EmbeddingsKind, "EmbeddingsGenerations", aiConnectionType, true},
	{QueueSinkKind, "QueueSinks", "Queue", false},
	{ReplicationKind, "ExternalReplications", "Raven", false},
	{HubKind, "HubPullReplications", "", false},
	{SinkKind, "SinkPullReplications", "Raven", false},
}

// FindOngoingKind returns the kind with the given name, ignoring case.
func FindOngoingKind(name string) (OngoingKind, bool) {
	return findFirst(OngoingKinds, func(k OngoingKind) bool { return strings.EqualFold(k.Name, name) })
}

// IsOngoing reports whether n names the task of an OngoingTask.
func (n TaskName) IsOngoing() bool {
	return slices.ContainsFunc(OngoingKinds, func(k OngoingKind) bool { return k.Name == n.Kind })
}

// OngoingTask is the definition of work that moves data between a database and another system. A
// separate Task with the same kind and name records whether that work is paused, and where it runs.
type OngoingTask struct {
	// Key is the log index of the task's creation. Unlike the name and the ID, it never changes, so
	// it identifies the task in stored data: its saved positions, the records with which a
	// destination fences off former owners, and its dead letters (the items that it failed to
	// process).
	Key  uint64
	ID   uint64 // the TaskId that clients see; equals Key, except that an ETL task gets a new ID with each change
	Etag uint64 // the log index of its last change

	Kind, Name       string
	CreatedAt        time.Time
	ConnectionString ConnectionName `json:",omitzero"` // zero for a hub
	ServerWide       bool           `json:",omitempty"`
	// Definition is the opaque JSON object that was put, minus its secrets and the properties
	// stored in the other fields or in the Task.
	Definition json.RawMessage
	Secrets    []byte `json:",omitempty"` // the secrets of the definition, which the server has sealed

	// History holds the last few definitions, newest first. The first element describes the current
	// definition, and its own Definition field is empty.
	History []PastDefinition `json:",omitempty"`
}

// PastDefinition is one version of an ongoing task's definition.
type PastDefinition struct {
	Etag             uint64
	At               time.Time
	Name             string
	ConnectionString string          `json:",omitempty"`
	Definition       json.RawMessage `json:",omitempty"`
}

// Task returns the name of the Task that records where t runs.
func (t OngoingTask) Task() TaskName { return TaskName{Kind: t.Kind, Name: t.Name} }

// OngoingTaskByName returns the ongoing task with the given name, ignoring case.
func (d *Database) OngoingTaskByName(name string) (OngoingTask, bool) {
	return findFirst(d.Ongoing, func(t OngoingTask) bool { return strings.EqualFold(t.Name, name) })
}

// OngoingTaskByKey returns the ongoing task with the given Key.
func (d *Database) OngoingTaskByKey(key uint64) (OngoingTask, bool) {
	return findFirst(d.Ongoing, func(t OngoingTask) bool { return t.Key == key })
}

// OngoingTaskEtag returns the log index of the last change of t or of its connection string.
func (d *Database) OngoingTaskEtag(t OngoingTask) uint64 {
	connection, _ := d.ConnectionString(t.ConnectionString)
	return max(t.Etag, connection.Etag)
}

func findFirst[T any](list []T, match func(T) bool) (found T, ok bool) {
	if i := slices.IndexFunc(list, match); i >= 0 {
		return list[i], true
	}
	return found, false
}

// Check validates t independently of the State. The error is an *InvalidCommandError.
func (t *OngoingTask) Check() error {
	switch kind, ok := FindOngoingKind(t.Kind); {
	case !ok || kind.Name != t.Kind:
		return &InvalidCommandError{Field: "Kind", Reason: fmt.Sprintf("%q is not a kind of ongoing task", t.Kind)}
	case kind.ConnectionType != t.ConnectionString.Type || (kind.ConnectionType == "") != (t.ConnectionString.Name == ""):
		return &InvalidCommandError{
			Field: "ConnectionStringName", Reason: fmt.Sprintf("must name a connection string of type %q", kind.ConnectionType),
		}
	case len(t.ConnectionString.Name) > taskNameBytesMax:
		return &InvalidCommandError{Field: "ConnectionStringName", Reason: "is too long"}
	}
	return checkDefinition(t.Name, t.Definition, t.Secrets, ongoingBytesMax)
}

// checkDefinition validates the parts that backup schedules, ongoing tasks and connection strings
// have in common: the name, and a definition that is a JSON object of at most bytesMax bytes
// together with its secrets.
func checkDefinition(name string, definition json.RawMessage, secrets []byte, bytesMax int) error {
	switch _, err := parseObject(definition); {
	case strings.TrimSpace(name) == "" || len(name) > definedNameBytesMax || !utf8.ValidString(name) ||
		strings.ContainsFunc(name, unicode.IsControl):
		return &InvalidCommandError{
			Field: "Name", Reason: fmt.Sprintf("must have 1 to %d bytes, and no control characters", definedNameBytesMax),
		}
	case len(definition)+len(secrets) > bytesMax:
		return &InvalidCommandError{Field: "Definition", Reason: fmt.Sprintf("is larger than %d bytes", bytesMax)}
	case err != nil:
		return &InvalidCommandError{Field: "Definition", Reason: err.Error()}
	}
	return nil
}

// checkOngoing validates all ongoing tasks and connection strings of a decoded snapshot.
func (stored *storedState) checkOngoing() error {
	isInvalid := func(t OngoingTask) bool {
		return !IsEncodableTime(t.CreatedAt) || len(t.Definition) == 0 ||
			slices.ContainsFunc(t.History, func(p PastDefinition) bool { return !IsEncodableTime(p.At) })
	}
	isEmpty := func(c ConnectionString) bool { return len(c.Definition) == 0 }
	if slices.ContainsFunc(stored.Replications, func(r ServerWideReplication) bool { return isInvalid(r.Task) || isEmpty(r.To) }) ||
		slices.ContainsFunc(stored.Databases, func(d storedDatabase) bool {
			return slices.ContainsFunc(d.Ongoing, isInvalid) || slices.ContainsFunc(d.ConnectionStrings, isEmpty)
		}) {
		return errors.New("an ongoing task or a connection string has no definition, or a time out of range")
	}
	return nil
}

// OngoingMissingError reports an ongoing task that does not exist.
type OngoingMissingError struct {
	TaskName        // the kind may be empty
	ID       uint64 // 0 if it was looked up by name
}

func (e *OngoingMissingError) Kind() fault.Kind { return fault.NotFound }

func (e *OngoingMissingError) Error() string {
	subject := strings.TrimSpace(e.TaskName.Kind + " task")
	if e.ID != 0 {
		return fmt.Sprintf("%s with ID %d does not exist", subject, e.ID)
	}
	return fmt.Sprintf("%s %q does not exist", subject, e.Name)
}

// OngoingConflictError reports a change that conflicts with the current state of an ongoing task.
type OngoingConflictError struct{ Name, Reason string }

func (e *OngoingConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *OngoingConflictError) Error() string { return fmt.Sprintf("task %q %s", e.Name, e.Reason) }
