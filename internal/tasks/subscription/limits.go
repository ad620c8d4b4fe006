package subscription

import "time"

const (
	// BatchDocsDefault is the default batch size, the same as in the official clients.
	BatchDocsDefault = 4096
	// BatchDocsMax limits the batch size that a worker can request.
	BatchDocsMax = readAheadMax
	// PollDocsDefault is the default size of a polled batch, which has to be processed within the
	// visibility timeout.
	PollDocsDefault = 100
	// PollVisibilityDefault is the visibility timeout of a polled batch if the subscription sets
	// none. Polling needs one, because there is no connection whose end would reveal a lost worker.
	PollVisibilityDefault = 30 * time.Second
	// ExtendMax limits one extension of a visibility timeout.
	ExtendMax = 12 * time.Hour
	// ConnectionsDefault is the default of Options.ConnectionsMax.
	ConnectionsDefault = 1000
	// TryDocsMax limits the results of Hub.Try.
	TryDocsMax = 1024

	// readAheadMax limits the documents that are queued after the oldest open row. The position
	// cannot pass that row, and has to list individually each later document that is handled.
	readAheadMax = 16_384
	// retriesPauseThreshold is the number of documents waiting for a retry, or blocked by one, at
	// which no new documents are read. Each takes about 300 bytes of memory.
	retriesPauseThreshold = 10_000
	// loadedRetriesMax limits the retries in memory. It is reached only if many dead letters are
	// retried at once, which are then loaded incrementally.
	loadedRetriesMax = retriesPauseThreshold + readAheadMax + 4096
	// retryAfterMax limits the retry delay that a worker can request.
	retryAfterMax = 30 * 24 * time.Hour

	// batchBytesMax is a soft limit for a batch: the document that exceeds it is the last one.
	batchBytesMax = 8 << 20
	// batchBytesMin is granted even if the budget is exhausted, so that stalled workers slow the
	// others down but do not stop them.
	batchBytesMin = 64 << 10

	// pacedDocsMin is the size of a concurrent worker's first batch. Later batches are sized to
	// keep it busy for pacedBatchDuration, but are normally no smaller than the first (see
	// nextBatchSize).
	pacedDocsMin       = 16
	pacedBatchDuration = 500 * time.Millisecond
	// fillTimeMax limits the time spent reading one snapshot, and fillRowsMax the feed rows read
	// from it. The dispatcher processes no acknowledgements during that time.
	fillTimeMax = 200 * time.Millisecond
	fillRowsMax = 2 * readAheadMax
	// advanceInterval is how often the position is passed to the task when no acknowledgement
	// causes that, for example while the feed has only documents that do not match.
	advanceInterval = 250 * time.Millisecond
	// recheckInterval is the minimum time between two comparisons of the retries in memory with the
	// database, where users can discard them.
	recheckInterval = time.Second
	// missingDocumentWait is how long after its failure a retry is kept although this replica lacks
	// its document, since replication may deliver the retry record before the document. After that,
	// the document counts as deleted.
	missingDocumentWait = time.Minute
	// writesMax limits the retries and dead letters in one transaction, so that other writers are
	// not starved.
	writesMax = 1024
	// keyBytesMax is the longest ordering key that is kept verbatim. Longer keys are hashed.
	keyBytesMax = 128

	// routesMin is the number of subscriptions from which they share a router. A lone subscription
	// is faster without one.
	routesMin = 2
	// routerRowsMax limits the rows of one scan of a router, during which dispatchers wait.
	routerRowsMax = 1024
	// routeEtagsMax limits the unread rows that a router lists for one subscription. Beyond it, the
	// subscription has fallen behind, and reads the feed by itself.
	routeEtagsMax = 8192
	// routeUnusedRowsMax is the number of rows after which a router stops working for a
	// subscription that neither reads nor waits, for example because its workers have left.
	routeUnusedRowsMax = 65_536

	// saveCost and emptyReadCost are the pacer's costs of a batch that was not full, and of a read
	// that found no match. For each processor, they allow 200 such batches or 10,000 such reads per
	// second, which take about a tenth of its time.
	saveCost      = 5 * time.Millisecond
	emptyReadCost = 100 * time.Microsecond
	// pacerBurst is the capacity of the pacer's token bucket: the cost per processor that it allows
	// without a pause after a quiet period.
	pacerBurst = 500 * time.Millisecond
	// pauseMax limits a pause, and thereby the latency that the pacer adds. pauseStep is the
	// granularity of the ends of pauses.
	pauseMax  = 500 * time.Millisecond
	pauseStep = 20 * time.Millisecond
	// unpacedSubscriptionsMax is the number of busy subscriptions up to which none pauses.
	unpacedSubscriptionsMax = 8

	// takeOverWait is how long a worker that is being replaced may take to acknowledge its batch.
	takeOverWait = 2 * time.Second
	// claimWait is how long a connecting worker waits for this node to claim the task of a
	// subscription that is assigned to it, and to call Hub.Run.
	claimWait = 10 * time.Second
	// leaderWait replaces claimWait while the cluster has no leader. It is enough for one
	// successful election.
	leaderWait = 50 * time.Millisecond

	// tryTimeout limits how long Hub.Try searches for matches.
	tryTimeout = 5 * time.Second
	// recentErrorsMax limits the length of Status.Errors, and errorBytesMax each message.
	recentErrorsMax = 20
	errorBytesMax   = 2048
	// confirmedIDsMax is the number of confirmed batches that are remembered, so that a worker can
	// repeat an acknowledgement whose response was lost.
	confirmedIDsMax = 64
	// workerIDBytesMax limits the ID that a worker chooses.
	workerIDBytesMax = 256
)
