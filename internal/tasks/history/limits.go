package history

const (
	// scanBatchMax limits the revisions scanned in one snapshot.
	scannedMax = 4096
	// revertBatchMax limits the documents written in one transaction.
	revertedMax = 64
	// removeBatchMax limits the revisions removed in one transaction.
	removedMax = 1024
)
