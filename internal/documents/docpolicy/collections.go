package docpolicy

import "strings"

// HiLoCollection is the collection of the HiLo documents, which record the numbers issued for IDs.
const HiLoCollection = "@hilo"

// EmbeddingsCollectionPrefix starts the names of the collections that embeddings tasks write. The
// default policy does not apply to them, because a revert would bring back outdated vectors.
const EmbeddingsCollectionPrefix = "@embeddings/"

// The bookkeeping collections, in which tasks store their own state. The default revision policy
// does not apply to them. Of two concurrent versions the later one wins, without a conflict and
// without a revision of the loser.
const (
	// FailedDeliveriesCollection holds the documents that tasks could not deliver, and the messages
	// that they could not store.
	FailedDeliveriesCollection = "@failed-deliveries"
	// QueueSinksCollection holds the offsets of queue sinks, and the IDs of the messages that they
	// have stored.
	QueueSinksCollection = "@queue-sinks"
	// EtlCollection holds the positions of ETL tasks that write to this database.
	EtlCollection = "@etl"
)

// IsBookkeeping reports whether collection is a bookkeeping collection. Its documents refer to
// tasks by IDs that are valid only in this cluster, so only backups copy them elsewhere.
func IsBookkeeping(collection string) bool {
	return strings.EqualFold(collection, FailedDeliveriesCollection) ||
		strings.EqualFold(collection, QueueSinksCollection) || strings.EqualFold(collection, EtlCollection)
}

// IsBookkeepingKey is like IsBookkeeping for a lower-case name that is followed by a zero byte.
func IsBookkeepingKey(collectionKey []byte) bool {
	return string(collectionKey) == FailedDeliveriesCollection+"\x00" ||
		string(collectionKey) == QueueSinksCollection+"\x00" || string(collectionKey) == EtlCollection+"\x00"
}
