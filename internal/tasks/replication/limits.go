package replication

import "time"

const (
	// batchBytesMax and batchItemsMax bound what the other side applies in one transaction: some tens of milliseconds.
	batchBytesMax = 2 << 20
	batchItemsMax = 2048
	// transactionBytesMax and transactionItemsMax are how far a batch goes beyond that, so that what was written in one transaction is applied in one. Longer ones arrive in parts.
	transactionBytesMax = 16 << 20
	transactionItemsMax = 64 << 10
	// underwayMax is how many batches may be on their way without an answer: the next one travels while one is applied.
	underwayMax = 2
	// censusMax is how many ids of documents a message has.
	censusMax = 4096
	// relayDelay is how long a change of another copy is held back: mostly that copy has sent it itself by then.
	relayDelay = time.Second
	// retryFirst and retryLast bound the pause before a link is tried again; it doubles in between.
	retryFirst = 100 * time.Millisecond
	retryLast  = 5 * time.Second
	// takeEvery is how often the registry of the change feed learns how far the other side is: each time is a write.
	takeEvery = 10 * time.Second
	// contentPieceBytes is the size of the pieces in which the content of an attachment travels.
	contentPieceBytes = 256 << 10

	// mentorGrace is how long other members leave a replica that nobody feeds to its mentor.
	mentorGrace = 2 * time.Second
	// mentorSilence is how long a mentor that is connected may send nothing before another one takes over.
	mentorSilence = 30 * time.Second
	// standbyEvery is how often a source asks whether it is its turn.
	standbyEvery = 200 * time.Millisecond
	// offerMax is how many documents a mentor that takes over asks about at once.
	offerMax = 2048
	// skippedPerItem is how many rows a mentor passes over for the cost of one that it sends.
	skippedPerItem = 8

	// busyRequests within loadWindow mean that a node has clients: 20 per second, which is more than monitoring makes.
	busyRequests = 4
	loadWindow   = 200 * time.Millisecond
	// pacedItems, of pacedItemBytes on average, is the size of a batch then: rare batches of some milliseconds meet fewer requests than many small ones (rookery-bench catch-up).
	pacedItems     = 512
	pacedItemBytes = 2 << 10
	// pausePerWork is how many times as long as it has worked a mentor pauses then, between pauseMin and pauseMax: few requests meet a batch.
	pausePerWork = 150
	pauseMin     = 10 * time.Millisecond
	pauseMax     = 500 * time.Millisecond
)

// Between groups.
const (
	// PathsMax is how many paths a list may have.
	PathsMax = 256
)
