package kafka

import "time"

const (
	// messageBytesDefault is librdkafka's default message.max.bytes, which is just below what
	// brokers accept by default.
	messageBytesDefault = 1_000_000
	// bytesMin and bytesMax bound the sizes that options can set.
	bytesMin = 1000
	bytesMax = 64 << 20
	// fetchBytesDefault limits the records that a sink buffers from each broker, before
	// decompression.
	fetchBytesDefault = 8 << 20
	// batchOverheadBytes and headerOverheadBytes are the most that the wire format adds to a record
	// that is alone in its Kafka record batch, and to each of the record's headers.
	batchOverheadBytes  = 128
	headerOverheadBytes = 6
	// topicBytesMax is Kafka's limit for the name of a topic.
	topicBytesMax = 249

	// requestTimeout limits a request to the brokers, including retries.
	requestTimeout = 20 * time.Second
	// transactionTimeoutDefault limits the transaction of a batch, unless the option
	// transaction.timeout.ms is set. A crashed producer can block consumers for this long, unless
	// the next owner aborts its transaction.
	transactionTimeoutDefault = time.Minute
	// abortTimeout limits the abort of a failed transaction. If it expires, the next producer
	// aborts the transaction.
	abortTimeout = 2 * time.Second
	// commitTimeout limits how long a sink waits to commit its offsets to the consumer group.
	commitTimeout = 2 * time.Second
	// refreshInterval is how often a consumer checks for new partitions, which also detects
	// unreachable brokers.
	refreshInterval = 10 * time.Second
)
