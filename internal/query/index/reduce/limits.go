package reduce

// Limits on the cost of one document and one group.
const (
	// rowsMax limits the rows that a rowExpander produces from one document. If the paths of two
	// keys pass through different arrays, there is a row for every pair of their items. Two arrays
	// of 1,000 items almost reach the limit, and processing such a document takes a second.
	rowsMax = 1 << 20
	// resultBytesMax limits the size of a reduce result. A function that only collects its rows
	// would otherwise rewrite an ever larger result for each row.
	resultBytesMax = 16 << 20

	// These estimate the memory for each group of a batch, and the additional memory during Flush.
	bufferedGroupBytes = 128
	changedGroupBytes  = 256
	// keyCopies covers the copies of a long key in the record and the result of its group.
	keyCopies = 4
)
