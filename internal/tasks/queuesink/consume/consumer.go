package consume

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// Consumer reads the queues of one script. Its methods are not called concurrently, and must return
// soon after their context is canceled. After an error, the sink calls Close, and then creates and
// opens a new Consumer.
type Consumer interface {
	// Open connects to the broker. A broker with offsets resumes from the stored offsets, which are
	// keyed by queue name.
	Open(ctx context.Context, stored map[string]Offsets) error
	// Receive waits for messages and returns at most BatchMax. It returns an empty batch if none
	// arrived for a few seconds and the broker is still responsive.
	Receive(ctx context.Context) (Batch, error)
	// Acknowledge acknowledges all messages that Receive has returned.
	Acknowledge(ctx context.Context) error
	// Close closes the connections. Unacknowledged messages will be redelivered.
	Close()
}

// Redeliverer is a Consumer whose broker takes back the unacknowledged messages when the connection
// ends. The broker may drop a message after too many deliveries, as a quorum queue of RabbitMQ
// does, so the sink limits how often it reconnects.
type Redeliverer interface {
	Consumer
	// HadBacklog reports whether Open found messages waiting, which the broker then began to
	// deliver.
	HadBacklog() bool
	// Throttle makes the consumer hold at most one unacknowledged message of each queue. It must be
	// called before Open.
	Throttle()
	// AcknowledgeFirst acknowledges the first n of the unacknowledged messages that Receive has
	// returned.
	AcknowledgeFirst(ctx context.Context, n int) error
}

// BatchMax limits the messages in a batch, and thus in a transaction.
const BatchMax = 512

// Batch holds messages in the order of their queues or partitions.
type Batch struct {
	Messages []Message
	Backlog  int64 // approximate number of further messages at the broker
	// Redelivered is set if the broker has delivered one of the messages before.
	Redelivered bool
	// Draining is set if the consumer has failed, and is returning the messages that it already
	// holds. Such a batch is never empty, and Receive reports the failure after the last such
	// batch.
	Draining bool
}

// Message is a message from a broker. It does not share memory with the broker's client.
type Message struct {
	Queue string // queue or topic name
	ID    string `json:"Id,omitempty"` // assigned by the producer
	// the "source" attribute of a CloudEvent; IDs are unique only within one source
	Source  string            `json:",omitempty"`
	Key     string            `json:",omitempty"` // the Kafka record key or the RabbitMQ routing key
	Headers map[string]string `json:",omitempty"`
	Time    time.Time         `json:",omitzero"`
	Body    []byte            `json:",omitempty"`
	// Tombstone marks a Kafka record without a value.
	Tombstone bool `json:",omitempty"`

	Place *Position `json:",omitempty"` // the position in the topic; nil if the broker has no offsets
	// Marker marks an entry that is not a real message and only advances the offset: the end of a
	// Kafka transaction, or the position before the first message to read.
	Marker bool `json:"-"`
}

// Position locates a message in its topic.
type Position struct {
	Log       string // an opaque ID that distinguishes the topic from others with the same name, past or present
	Partition int32
	Offset    int64
}

// Offsets records how far a topic has been stored.
type Offsets struct {
	Log   string          // as in Position; offsets of a different log are meaningless
	Next  map[int32]int64 // by partition, the first offset that is not stored yet
	Start Start           // where to begin if no offsets are stored, that is, if Log is empty
}

// Start selects where to begin reading a topic that has no stored offsets.
type Start string

// The starting points of a topic.
const (
	Configured Start = "" // as set in the connection string
	Beginning  Start = "beginning"
	Latest     Start = "latest"
)

// Options describes the consumer to create, and the node resources that it may use.
type Options struct {
	Connection connection.String // includes the secrets
	Queues     []string
	Name       string // the sink's name, shown to the broker's operators

	connection.Node
}

// Driver creates a consumer without connecting. It returns an error of kind fault.Invalid if the
// queues or the connection string are invalid.
type Driver func(o Options) (Consumer, error)

// Drivers holds the brokers that a build supports, keyed by the constants load.Kafka and
// load.RabbitMQ.
type Drivers map[string]Driver
