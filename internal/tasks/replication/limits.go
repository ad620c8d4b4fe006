package replication

import "time"

const (
	// handOverGrace is how long nothing is settled that a former member lacks. It closes and opens its copy in that time, and connects again.
	handOverGrace = time.Minute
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
)
