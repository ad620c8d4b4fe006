package expiry

import "time"

const (
	// intervalDefault is the time between passes if the configuration sets none.
	intervalDefault = time.Minute
	// intervalSecondsMax limits the configured interval to one year.
	intervalSecondsMax = 366 * 24 * 60 * 60
	// batchDocumentsMax is the number of documents that one transaction deletes or refreshes. It
	// blocks other writes for a few milliseconds.
	batchDocumentsMax = 256
	// backfillBatchMax is the number of documents that backfillDates scans in one transaction.
	backfillBatchMax = 1024
)
