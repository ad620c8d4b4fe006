package backpressure

import "time"

const (
	// peakSixteenths caps a Peak, as a share of Account.BytesMax. Two such accounts do not fit into one
	// pool, so the holder already runs alone. The rest of the account remains for scripts.
	peakSixteenths = 9
	// retryPause is the time after which a Peak that was refused asks again.
	retryPause = 100 * time.Millisecond

	// SpillBytes is the size from which an incomplete item of an Input waits in a temporary file.
	SpillBytes = 1 << 20
	// measuredBytesMin is the size from which the memory of an item is measured instead of estimated.
	measuredBytesMin = 256 << 10
	// itemCopies estimates the memory of an item as a multiple of its size: its text, its document, and
	// three copies while it is committed.
	itemCopies = 5
	// batchBytesMin is the memory for which an Input waits before it starts another batch.
	batchBytesMin = 512 << 10
)
