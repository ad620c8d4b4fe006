package rabbitmq

import (
	"time"

	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

const (
	// nameBytesMax is AMQP's limit for the names of exchanges and queues, routing keys and the IDs of messages.
	nameBytesMax = 255
	// messageBytesMax is the most that a broker can be set to take. It tells its own limit when a message is over that.
	messageBytesMax = 128 << 20
	// unconfirmedMax bounds the messages that wait for their confirms, and so those that can come back.
	unconfirmedMax = 1024
	// declaredMax bounds the exchanges and queues that a destination remembers to exist.
	declaredMax = 4096
	// prefetchMax bounds the messages of each queue that a sink holds: one batch is stored while the next arrives.
	prefetchMax = 2 * consume.BatchMax

	// requestTimeout bounds connecting, declaring and acknowledging.
	requestTimeout = 20 * time.Second
	// confirmTimeout bounds the wait for the confirms of unconfirmedMax messages.
	confirmTimeout = time.Minute
	// closeTimeout bounds the wait for the broker's goodbye.
	closeTimeout = time.Second
	// heartbeatDefault lets both sides notice a dead connection within some 30 seconds.
	heartbeatDefault = 10 * time.Second
	// countEvery is how often a consumer asks how many messages wait.
	countEvery = 5 * time.Second
	// gatherTime is how long a batch waits for more messages after its first.
	gatherTime = 5 * time.Millisecond
)
