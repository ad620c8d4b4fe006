package subscription

import "time"

const (
	// BatchDocsDefault is the size of a batch for a worker that names none, as in the official clients.
	BatchDocsDefault = 4096
	// BatchDocsMax bounds what a worker can ask for.
	BatchDocsMax = aheadMax
	// PollDocsDefault is the size of a polled batch, which has to be handled within the visibility timeout.
	PollDocsDefault = 100
	// PollVisibilityDefault is how long a polled batch is in flight if the subscription has no visibility timeout: there is no connection whose end would tell of a lost worker.
	PollVisibilityDefault = 30 * time.Second
	// ExtendMax bounds one extension of a visibility timeout.
	ExtendMax = 12 * time.Hour
	// ConnectionsDefault bounds the workers of a database, unless Options say otherwise.
	ConnectionsDefault = 1000
	// TryDocsMax bounds the results of Hub.Try.
	TryDocsMax = 1024

	// aheadMax is how many documents are read beyond the oldest one that is not handled. The position has to name those that are.
	aheadMax = 16_384
	// retryingPause is the number of documents that wait for a retry, or behind one, at which no new ones are read. Each takes some 300 bytes of memory.
	retryingPause = 10_000
	// retryingMax bounds those that are loaded. It is reached only by sending many dead letters again, which are then loaded bit by bit.
	retryingMax = retryingPause + aheadMax + 4096
	// retryAfterMax bounds the pause that a worker asks for.
	retryAfterMax = 30 * 24 * time.Hour

	// batchBytesMax ends a batch: the document that passes it is its last one.
	batchBytesMax = 8 << 20
	// batchBytesMin is granted whatever the budget says, so that stalled workers slow the others down but do not stop them.
	batchBytesMin = 64 << 10
	// budgetDefault is for a Hub that is given no Budget.
	budgetDefault = 64 << 20

	// paceDocsFirst is the size of a concurrent worker's first batch, and paceTarget how long later ones are to keep it busy.
	paceDocsFirst = 16
	paceTarget    = 500 * time.Millisecond
	// visitMax bounds how long one snapshot is read, and visitRowsMax how many rows of the feed. Acknowledgements wait meanwhile.
	visitMax     = 200 * time.Millisecond
	visitRowsMax = 2 * aheadMax
	// advanceEvery is how often the position follows rows that no worker acknowledges.
	advanceEvery = 250 * time.Millisecond
	// recheckEvery is how often at most all retries in memory are compared with the database, from which people can discard them.
	recheckEvery = time.Second
	// arrivalWait is how long a retry waits for a document that this replica lacks: replication may bring the two in either order.
	arrivalWait = time.Minute
	// writesMax bounds the retries and dead letters in one transaction, so that other writers get their turn.
	writesMax = 1024
	// keyBytesMax is the longest ordering key that is kept as it is. Of a longer one, a hash is.
	keyBytesMax = 128

	// takeOverWait is how long a worker that is replaced has to acknowledge its batch.
	takeOverWait = 2 * time.Second
	// claimWait is how long a worker waits for this node to claim a subscription that it owns.
	claimWait = 10 * time.Second
	// leaderWait is how much of that it waits while this node has no leader: enough for an election that succeeds.
	leaderWait = 50 * time.Millisecond

	// tryFor bounds how long Hub.Try looks for matches.
	tryFor = 5 * time.Second
	// errorsKept is the length of Status.Errors, and errorBytesMax bounds each text.
	errorsKept    = 20
	errorBytesMax = 2048
	// confirmedKept is how many batches are remembered after their confirmation, so that an acknowledgement can be repeated whose response was lost.
	confirmedKept = 64
	// workerIDBytesMax bounds the ID that a worker gives itself.
	workerIDBytesMax = 256
)
