package docstore

// FailedDeliveriesCollection is where tasks note the documents that they could not deliver. These notes are bookkeeping: the default policy for revisions does not apply to them, and of two
// versions that do not know of each other the later one wins, without a conflict and without a revision of the other.
const FailedDeliveriesCollection = "@failed-deliveries"

func isFailedDeliveries(collectionKey []byte) bool {
	return string(collectionKey) == FailedDeliveriesCollection+"\x00"
}

// areFailedDeliveries tells whether both versions are such notes.
func (p *plan) areFailedDeliveries() bool {
	return isFailedDeliveries(p.mine.collection) && isFailedDeliveries(p.others.collection)
}
