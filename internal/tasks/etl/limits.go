package etl

import "time"

// Batches.
const (
	// snapshotTimeMax limits how long one snapshot is read, because the database cannot reuse the
	// pages of an open snapshot.
	snapshotTimeMax = 5 * time.Millisecond
	// batchIntervalMin is the minimum time between two batches that are not full. A write after an
	// idle period is sent immediately; a steady trickle costs ten loads per second.
	batchIntervalMin = 100 * time.Millisecond
	// initialBatchSize is the number of documents in the first batch. The size doubles while a full
	// batch loads in less than fastLoadTime, and shrinks down to slowBatchSize while a batch takes
	// more than slowLoadTime.
	initialBatchSize = 512
	slowBatchSize    = 64
	fastLoadTime     = time.Second
	slowLoadTime     = 5 * time.Second
	// batchBytesMin is the size limit for a batch's items when the node's memory budget is
	// exhausted.
	batchBytesMin = 256 << 10
	// itemOverheadBytes is the approximate size of a document in a batch, excluding its rows.
	itemOverheadBytes = 256
	// retryBatchSizeMax limits a batch of retried dead letters, because its checkpoint lists them
	// all.
	retryBatchSizeMax = 256
	// retryPollInterval is the time after which deferred retries are checked again (see retries).
	retryPollInterval = time.Second
	// rereadsMax limits how many times in a row a batch is read again without backoff because an
	// attachment changed while it was being sent. Each attempt halves the batch, so by the last one
	// it has a single document, and the content is assumed to be missing rather than changing.
	rereadsMax = 24
	// recentBatchesMax is the number of recent batches per transform that the owner reports.
	recentBatchesMax = 32
)

// Failing destinations.
const (
	// backoffMin is the delay after the first failure.
	backoffMin = time.Second
	// outageFailuresMin is the number of consecutive failures that raise an event. A destination
	// that occasionally drops a connection must not fill the event log.
	outageFailuresMin = 3
	// beginTimeout, loadTimeout and fileTimeout cancel calls that a driver does not time out
	// itself. fileTimeout replaces loadTimeout for Parquet files, and also limits the Render of
	// every destination.
	beginTimeout = 2 * time.Minute
	loadTimeout  = 10 * time.Minute
	fileTimeout  = time.Hour
	// checkTimeout limits the check of a destination, for which a user is waiting.
	checkTimeout = 30 * time.Second
	// abandonAfter is how long a call may continue after its context is done, before it is
	// abandoned.
	abandonAfter = time.Second
)

// Failing documents.
const (
	// A task pauses when the share of failures among its last windowSize documents exceeds the
	// threshold. At the end of the feed, windowMin documents are enough to decide.
	windowSize = 500
	windowMin  = 20
	// DeadLettersMax is the number of dead letters of one transform at which the task pauses,
	// regardless of the failure rate.
	DeadLettersMax = 50_000
	// InputBytesMax limits the copy of the document in a dead letter.
	InputBytesMax = 8 << 10
	// writesMax limits the dead letters or deletes in one transaction, so that other writers are
	// not starved.
	writesMax = 256
)

// Limits of the saved progress, which must fit in state.TaskProgressBytesMax with
// etldef.TransformsMax transforms.
const (
	// positionsBytesMax limits the feed positions of all transforms together. messageBytesMax
	// limits the Note and the LastError of each TransformProgress, as encoded in JSON.
	positionsBytesMax = 30 << 10
	messageBytesMax   = 512
)

// Dry runs.
const (
	// DryRunDocumentsMax limits the documents of a dry run. dryRunSampleSize is the number of
	// documents that a dry run uses if the request names none.
	DryRunDocumentsMax = 100
	dryRunSampleSize   = 3
	// dryRunBytesMax limits the script output of one transform in a dry run.
	dryRunBytesMax = 16 << 20
	// dryRunCopies counts that output, the buffers for rendering it, its steps, and the response.
	dryRunCopies = 12
)
