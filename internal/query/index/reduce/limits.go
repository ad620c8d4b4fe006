package reduce

// Limits on the cost of one document and one group.
const (
	// rowsMax limits the rows that a TotalsWriter produces from one document. Keys on unrelated
	// arrays produce a cross product: two arrays of 1,000 items almost reach the limit, and
	// processing such a document takes a second.
	rowsMax = 1 << 20
	// resultBytesMax limits the size of a reduce result. A function that only collects its rows
	// would otherwise rewrite an ever larger result for each row.
	resultBytesMax = 16 << 20
)
