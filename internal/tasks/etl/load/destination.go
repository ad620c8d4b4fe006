package load

import (
	"context"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/definition"
)

// Destination takes the batches of one transform. Render may be called while Load runs; otherwise one call is made at a time. Calls end soon after their context.
//
// An error that is none of those in errors.go means that the destination is unavailable: the task waits, calls Begin again, and goes on from what that returns.
type Destination interface {
	// Check connects, and tries what the task needs without leaving a trace.
	Check(ctx context.Context) Report
	// Begin connects, and shuts out owners with a lower term, where the destination can. The error is ErrFenced if one with a higher term was there.
	// It is called again with the same term after a failure.
	Begin(ctx context.Context, term uint64) (Resume, error)
	// Render turns a batch into what will be sent. It needs no connection and changes nothing: a dry run ends here. Errors: *RefusedError, and ErrChanged if it reads attachments.
	Render(b *Batch) (Rendered, error)
	// Load sends what Render has returned, which may have no changes. Nil means that all of it is durable there.
	Load(ctx context.Context, r Rendered, at Checkpoint) error
	// Close ends the connections.
	Close()
}

// Resume is what a destination knows of the task.
type Resume struct {
	// Position is that of the last batch that it has taken, if it keeps positions. If it has lost batches, the task goes back there.
	Position  string
	Guarantee Guarantee
	Note      string // for operators: why the guarantee is weaker than it could be, and what to do about that
}

// Guarantee says what a destination sees of a batch that is repeated after a failure.
type Guarantee string

// The guarantees.
const (
	ExactlyOnce Guarantee = "ExactlyOnce" // the position is committed with the batch
	Idempotent  Guarantee = "Idempotent"  // it is sent again, and leaves the same state
	AtLeastOnce Guarantee = "AtLeastOnce" // consumers see it twice, with the same IDs
)

// Checkpoint says where a task stands once a batch is loaded.
type Checkpoint struct {
	Term     uint64
	Number   uint64 // grows with each call of Load in a term, from 1
	Position string // opaque text of 64 KiB at most
}

// Rendered is a batch in the form of its destination.
type Rendered interface {
	// Steps returns all that Load sends of the documents, in its order.
	Steps() []Step
}

// Step is a statement, a command or a message, as a dry run shows it.
type Step struct {
	Action     string              // in the destination's own word, such as DELETE, COPY, PUT or publish
	Target     string              // the table, collection, index, file, topic or exchange
	Text       string              `json:",omitempty"` // the statement or the body
	Parameters []json.RawMessage   `json:",omitempty"` // of the statement
	Headers    map[string]string   `json:",omitempty"`
	Columns    []string            `json:",omitempty"`
	Rows       [][]json.RawMessage `json:",omitempty"` // a value for each column
}

// Report is the result of Check.
type Report struct {
	Reachable bool     // it has answered, and accepted the credentials
	Server    string   // its product and version
	Error     string   // why it is not reachable
	Missing   []string // rights, tables or topics that the task needs, each in a sentence that says how to add it
	Guarantee Guarantee
	Note      string // as in Resume
}

// Options say which destination to make, and what it may use of the node.
type Options struct {
	Connection connection.String     // with its secrets
	Definition definition.Definition // zero when only the connection string is checked
	Transform  definition.Transform
	// Targets are those that the script names literally. AnyTarget says that it also computes names, or has no text.
	Targets   []string
	AnyTarget bool

	// Task tells this transform of this task from all others, in all clusters and for good. It has at most 128 letters, digits, "-", "_" and ".".
	Task string
	// Source names the database and the task for people, the same on each node: /databases/Shop/etl/orders.
	Source string
	// SourceID is the database ID of the replica that the task reads, by which a destination can tell that it is the source. It may be empty.
	SourceID string

	connection.Node
}

// Driver makes a destination without connecting. Its error says what is wrong with the definition or the connection string, and is of the kind Invalid.
type Driver func(o Options) (Destination, error)

// Drivers are the destinations of a build, by the names below.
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
