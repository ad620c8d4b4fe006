package kafka

import "time"

const (
	// messageBytesDefault is message.max.bytes of librdkafka, which is just below what brokers take by default.
	messageBytesDefault = 1_000_000
	// bytesMin and bytesMax bound the sizes that options can set.
	bytesMin = 1000
	bytesMax = 64 << 20
	// fetchBytesDefault bounds what a sink holds of each broker's records, before decompression.
	fetchBytesDefault = 8 << 20
	// batchOverheadBytes and headerOverheadBytes are the most that the format adds to a record that is alone in its batch, and to each of its headers.
	batchOverheadBytes  = 128
	headerOverheadBytes = 6
	// topicBytesMax is Kafka's limit for the name of a topic.
	topicBytesMax = 249

	// requestTimeout bounds a question to the brokers with all its retries.
	requestTimeout = 20 * time.Second
	// transactionTimeoutDefault bounds a batch. For so long a producer that has died can hold up consumers, unless the next owner ends its transaction.
	transactionTimeoutDefault = time.Minute
	// abortTimeout bounds the abort of a failed transaction. The next producer aborts it otherwise.
	abortTimeout = 2 * time.Second
	// commitTimeout bounds what a sink waits for the coordinator of its group.
	commitTimeout = 2 * time.Second
	// lookEvery is how often a consumer asks for new partitions, and so notices brokers that are gone.
	lookEvery = 10 * time.Second
)
