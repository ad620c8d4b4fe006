package history

const (
	// scanBatchMax limits the revisions scanned in one snapshot.
	scanBatchMax = 4096
	// revertBatchMax limits the documents written in one transaction.
	revertBatchMax = 64
	// removeBatchMax limits the revisions removed in one transaction, and the documents that
	// Enforce examines in one.
	removeBatchMax = 1024
)
