package load

import (
	"context"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
)

// Destination receives the batches of one transform. Render may be called while Load is running;
// otherwise calls are made one at a time. Calls must return soon after their context is done.
//
// Any error that is not defined in errors.go means that the destination is unavailable: the task
// backs off, calls Begin again, and resumes from its result.
type Destination interface {
	// Check connects and tests everything that the task needs, without changing anything.
	Check(ctx context.Context) Report
	// Begin connects. term is the owner's term, which is higher for each new owner of the task. If
	// the destination supports it, Begin fences owners with a lower term, so that their loads fail
	// from now on. It returns ErrFenced if an owner with a higher term has already connected. After
	// a failure it is called again with the same term.
	Begin(ctx context.Context, term uint64) (Resume, error)
	// Render converts a batch to the form in which it will be sent. It needs no connection and has
	// no side effects; a dry run stops after this step. Errors are *RefusedError, and
	// ErrAttachmentChanged if it reads attachments.
	Render(b *Batch) (Rendered, error)
	// Load sends the result of Render, which may have no changes. A nil error means that all of it
	// is durable at the destination.
	Load(ctx context.Context, r Rendered, checkpoint Checkpoint) error
	// Close closes the connections.
	Close()
}

// Resume is the destination's state for a task, as returned by Begin.
type Resume struct {
	// Position is the Checkpoint.Position of the last batch that the destination accepted, or empty
	// if the destination stores no positions. If the destination has lost batches, the task rewinds
	// to this position.
	Position  string
	Guarantee Guarantee
	Note      string // for operators: why the guarantee is weaker than it could be, and how to fix that
}

// Guarantee describes the effect at the destination of a batch that is repeated after a failure.
type Guarantee string

// The guarantees.
const (
	// the position is committed with the batch, so a batch that took effect is not repeated
	ExactlyOnce Guarantee = "ExactlyOnce"
	Idempotent  Guarantee = "Idempotent"  // the batch is sent again, and results in the same state
	AtLeastOnce Guarantee = "AtLeastOnce" // consumers see the batch twice, with the same IDs
)

// Checkpoint is the progress of a task once a batch is loaded.
type Checkpoint struct {
	// Term is the term that was passed to Begin.
	Term     uint64
	Number   uint64 // increases with each call to Load within a term, from 1
	Position string // opaque text of at most 64 KiB
}

// Rendered is a batch in the format of its destination.
type Rendered interface {
	// Steps describes, for a dry run, everything that Load would send for the documents, in order.
	// It sends nothing.
	Steps() []Step
}

// Step is a statement, a command or a message, as a dry run shows it.
type Step struct {
	Action     string              // in the destination's own terms, such as DELETE, COPY, PUT or publish
	Target     string              // the table, collection, index, file, topic or exchange
	Text       string              `json:",omitempty"` // the statement or the body
	Parameters []json.RawMessage   `json:",omitempty"` // the statement's parameters
	Headers    map[string]string   `json:",omitempty"`
	Columns    []string            `json:",omitempty"`
	Rows       [][]json.RawMessage `json:",omitempty"` // a value for each column
}

// Report is the result of Check.
type Report struct {
	Reachable bool   // the destination responded, and accepted the credentials
	Server    string // its product and version
	Error     string // why it is not reachable
	// Missing lists the permissions, tables or topics that the task lacks, each as a sentence that
	// explains how to add it.
	Missing   []string
	Guarantee Guarantee
	Note      string // as in Resume
}

// Options specifies the destination to create, and the node's resources that it may use.
type Options struct {
	Connection connection.String // including its secrets
	Definition etldef.Definition // zero when only the connection string is checked
	Transform  etldef.Transform
	// Targets lists the targets that the script names literally. AnyTarget is set if the script
	// also computes names, or is empty.
	Targets   []string
	AnyTarget bool

	// Task identifies this transform of this task uniquely and permanently, across all clusters. It
	// has at most 128 letters, digits, "-", "_" and ".".
	Task string
	// Source is a human-readable name for the database and the task, the same on every node:
	// /databases/Shop/etl/orders.
	Source string
	// SourceID is the database ID of the replica that the task reads. A destination can use it to
	// detect that it is the source itself. It may be empty.
	SourceID string

	connection.Node
}

// Driver creates a destination without connecting. Its error describes a problem with the
// definition or the connection string, and has the kind Invalid.
type Driver func(o Options) (Destination, error)

// Drivers maps the names below to the drivers that a build includes.
type Drivers map[string]Driver

// The names of drivers.
const (
	Rookery       = connection.RookeryDriver
	PostgreSQL    = connection.PostgreSQLDriver
	MySQL         = connection.MySQLDriver
	SQLServer     = connection.SQLServerDriver
	Parquet       = connection.ParquetDriver
	Elasticsearch = connection.ElasticsearchDriver
	Kafka         = connection.KafkaDriver
	RabbitMQ      = connection.RabbitMQDriver
)
