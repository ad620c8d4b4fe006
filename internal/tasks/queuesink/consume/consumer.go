package consume

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// Consumer reads the queues of one script. One call is made at a time, and calls end soon after their context. After an error the sink closes it, and begins again with Open.
type Consumer interface {
	// Open connects. A broker with offsets goes on from those in stored, by the names of the queues.
	Open(ctx context.Context, stored map[string]Offsets) error
	// Receive waits for messages, and returns at most BatchMax. It also returns, with none, when there were none for some seconds and the broker still answers.
	Receive(ctx context.Context) (Batch, error)
	// Acknowledge tells the broker that all that Receive has returned is stored.
	Acknowledge(ctx context.Context) error
	// Close ends the connections. What was not acknowledged comes again.
	Close()
}

// Redeliverer is a Consumer whose broker takes back the unacknowledged messages when the connection
// ends. The broker may drop a message after too many deliveries, as a quorum queue of RabbitMQ does,
// so the sink limits how often it reconnects.
type Redeliverer interface {
	Consumer
	// HadBacklog reports whether Open found messages waiting, which the broker then began to deliver.
	HadBacklog() bool
}

// BatchMax bounds the messages of a batch, and so of a transaction.
const BatchMax = 512

// Batch is messages in the order of their queues or partitions.
type Batch struct {
	Messages []Message
	Backlog  int64 // about how many more wait at the broker
	// Redelivered is set if the broker has delivered one of the messages before.
	Redelivered bool
	// Draining is set if the consumer has failed, and is returning the messages that it already holds.
	// Such a batch is never empty, and Receive reports the failure after
	// the last of them.
	Draining bool
}

// Message is one from a broker, in memory of its own.
type Message struct {
	Queue   string            // or topic
	ID      string            `json:"Id,omitempty"` // that its producer has given it
	Source  string            `json:",omitempty"`   // of a CloudEvent, whose ID is unique there only
	Key     string            `json:",omitempty"`   // of a record of Kafka; in RabbitMQ the routing key
	Headers map[string]string `json:",omitempty"`
	Time    time.Time         `json:",omitzero"`
	Body    []byte            `json:",omitempty"`
	// Tombstone says that it is a record of Kafka without a value.
	Tombstone bool `json:",omitempty"`

	Place *Place `json:",omitempty"` // nil: the broker has no offsets
	// Marker says that it is no message, and only moves the offset: the end of a transaction, or the place before the first message to be read.
	Marker bool `json:"-"`
}

// Place is where a message lies in its topic.
type Place struct {
	Log       string // tells the topic from others that had or have its name
	Partition int32
	Offset    int64
}

// Offsets say how far a topic has been stored.
type Offsets struct {
	Log   string          // as in Place. The offsets of another log mean nothing
	Next  map[int32]int64 // by partition: the first offset that is not stored
	Start Start           // counts if Log is empty
}

// Start says where a topic without stored offsets is read from.
type Start string

// The starts.
const (
	Configured Start = "" // as the connection string says
	Beginning  Start = "beginning"
	Latest     Start = "latest"
)

// Options say which consumer to make, and what it may use of the node.
type Options struct {
	Connection connection.String // with its secrets
	Queues     []string
	Name       string // of the sink, for the operators of the broker

	connection.Node
}

// Driver makes a consumer without connecting. Its error says what is wrong with the queues or the connection string, and is of the kind Invalid.
type Driver func(o Options) (Consumer, error)

// Drivers are the brokers of a build, by their names in package load.
type Drivers map[string]Driver
