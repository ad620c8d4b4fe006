package job

// NewWithTable is like New, but takes a custom jobs table.
var NewWithTable = newSet

// The cleanup jobs are exported for tests.
var (
	DeadLetterCleanup = deadLetterCleanup
	ReceiptCleanup    = receiptCleanup
	TombstoneCleanup  = tombstoneCleanup
)
