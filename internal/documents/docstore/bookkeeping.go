package docstore

import "strings"

// The collections in which tasks keep their books. The default policy for revisions does not apply to them, and of two versions that do not know of each other the later one
// wins, without a conflict and without a revision of the other.
const (
	// FailedDeliveriesCollection has the documents that tasks could not deliver, and the messages that they could not store.
	FailedDeliveriesCollection = "@failed-deliveries"
	// QueueSinksCollection has the offsets of queue sinks, and the IDs of the messages that they have stored.
	QueueSinksCollection = "@queue-sinks"
	// EtlCollection has the positions of ETL tasks that write to this database.
	EtlCollection = "@etl"
)

// IsBookkeeping tells the collections above. Their documents name a task by an ID that is another task's in another cluster, so only backups take them elsewhere.
func IsBookkeeping(collection string) bool {
	return strings.EqualFold(collection, FailedDeliveriesCollection) || strings.EqualFold(collection, QueueSinksCollection) || strings.EqualFold(collection, EtlCollection)
}

func isBookkeeping(collectionKey []byte) bool {
	return string(collectionKey) == FailedDeliveriesCollection+"\x00" || string(collectionKey) == QueueSinksCollection+"\x00" || string(collectionKey) == EtlCollection+"\x00"
}

// areBookkeeping tells whether both versions are in those collections.
func (p *plan) areBookkeeping() bool {
	return isBookkeeping(p.mine.collection) && isBookkeeping(p.others.collection)
}
