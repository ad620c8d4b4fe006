package rabbitmq

import (
	"time"

	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

const (
	// nameBytesMax is the AMQP limit for exchange names, queue names, routing keys and message IDs.
	nameBytesMax = 255
	// messageBytesMax is the largest message size that a broker can be configured to accept. A
	// broker reports its own limit when a message exceeds it.
	messageBytesMax = 128 << 20
	// unconfirmedMax limits the messages that await a confirm, and therefore also the messages that
	// the broker can send back as unroutable at one time.
	unconfirmedMax = 1024
	// declareResultsMax limits the exchanges and queues for which a destination remembers the
	// result of declaring them.
	declareResultsMax = 4096
	// prefetchMax limits the unacknowledged messages that a sink holds from each queue. It lets the
	// next batch arrive while one batch is being stored.
	prefetchMax = 2 * consume.BatchMax

	// requestTimeout is the timeout for connecting, declaring and acknowledging.
	requestTimeout = 20 * time.Second
	// confirmTimeout limits the wait for the confirms of unconfirmedMax messages.
	confirmTimeout = time.Minute
	// firstDeliveryTimeout limits how long a failed consumer waits for the first deliveries of its
	// other queues before it cancels their subscriptions.
	firstDeliveryTimeout = 5 * time.Second
	// closeTimeout limits the wait for the broker to confirm a close.
	closeTimeout = time.Second
	// defaultHeartbeat lets both sides detect a dead connection within about 30 seconds.
	defaultHeartbeat = 10 * time.Second
	// countInterval is how often a consumer queries the number of waiting messages.
	countInterval = 5 * time.Second
	// batchLinger is how long a consumer waits for more messages after the first message of a
	// batch.
	batchLinger = 5 * time.Millisecond
)
