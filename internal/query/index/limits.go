package index

import "time"

const (
	// nameRunesMax limits the length of an index name. Clients depend on this limit.
	nameRunesMax = 256

	// batchBytesMax is the default limit on the size of a batch's entries. It is large enough that
	// a frequent term is written once for thousands of documents.
	batchBytesMax = 16 << 20
	// chunkDocuments is the number of documents in a chunk. The entries of one chunk are written
	// while the next chunk is mapped (pipeline.go). A chunk matches the span of one posting list
	// block (inverted/block.go), so that few blocks are written twice. If the size limit of a batch
	// is small, a chunk has only one document for every chunkBytesPerDocument bytes of that limit.
	chunkDocuments        = 8192
	chunkBytesPerDocument = 256
	// Each chunk of a map-reduce index rewrites the groups that it touches, so they must have many rows.
	reduceChunksPerBatch = 16
	chunkRowsPerGroupMin = 64

	// A batch looks for map workers after every workerStartItems items (map_workers.go), and then reads ahead in
	// blocks of blockDocuments.
	workerStartItems     = 256
	blockDocuments       = 128
	blocksAheadPerWorker = 8
	// A worker leaves an item to its batch if the item, what it loads and its entries exceed workerItemBytesMax, if
	// the entries of its block exceed blockBytesMax, or if the pages that it has copied exceed workerPageBytesMax.
	workerItemBytesMax = 128 << 10
	blockBytesMax      = 384 << 10
	workerPageBytesMax = 1 << 20
	workerBytes        = (blocksAheadPerWorker+1)*(blockBytesMax+workerItemBytesMax) + workerPageBytesMax
	// The workers of a batch together take at most its memory limit divided by workerMemoryDivisor.
	workerMemoryDivisor = 4

	// batchTimeMax limits how long a batch holds one snapshot of the documents, during which
	// queries see no new entries.
	batchTimeMax = time.Second
	// clockCheckInterval is the number of items between two checks whether a batch has exceeded
	// batchTimeMax. At its start, a batch checks more often.
	clockCheckInterval = 64

	// largeDocumentBytes is the size from which the failure of a document does not count towards
	// failurePercentMax, because it probably exceeds a limit of the map.
	largeDocumentBytes = 1 << 20
	// The first step of a split batch assumes that each term changes stepBytesPerTerm of pages. Steps
	// then double up to stepSizeMax terms, except for stepsAfterFailure after one that was too large.
	stepBytesPerTerm  = 16 << 10
	stepSizeMax       = 1 << 19
	stepsAfterFailure = 8
	// stepCopyBytesPerTerm is the most that a step may copy for each term that it changes.
	stepCopyBytesPerTerm = 32 << 10
	// The map of an auto-index reserves valueBytes for each value, for valuesPerReservation at a time.
	valueBytes           = 96
	valuesPerReservation = 1024
	// referenceBytes is the memory of a reference to a loaded document, without its ID.
	referenceBytes = 192
	// rejectedLoadsMax limits the references that are stored for an item that was too large.
	rejectedLoadsMax = 1024

	// bulkBuildDocumentsMin is the default size of the smallest bulk build. The terms of a smaller
	// index fit in a few batches, so sorting them first saves nothing.
	bulkBuildDocumentsMin = 100_000
	// mergeFanInMax limits the runs in one merge; it covers 8 million documents. Their segments may
	// also take at most mergeMemoryFactor times the size limit of a batch.
	mergeFanInMax     = 1024
	mergeMemoryFactor = 2

	// sharedBytesMax limits the memory that all indexes of a database retain between batches. The
	// limit for one transaction applies if it is lower.
	sharedBytesMax = 64 << 20
	// slotMemoryFactor is the peak memory of a large batch, as a multiple of the size of its entries.
	slotMemoryFactor = 4
	// extraMemoryFactor is the peak memory of unflushed pages, as a multiple of the amount that
	// triggers a flush. It covers the changes during the flush, deferred changes and pooled buffers.
	extraMemoryFactor = 2
	// persistDelay is the time after which a visible batch is made durable. It limits the work that
	// is repeated after a crash.
	persistDelay = 2 * time.Second
	// smallBatchPageBytes is the size of the changed pages up to which waiting for the disk is most of
	// the cost of a commit.
	smallBatchPageBytes = 512 << 10
	// catchUpWaitMax limits how long a query waits for a batch that was postponed.
	catchUpWaitMax = 100 * time.Millisecond
	// uncachedBytes is what an index may retain even if the node's cache is full, so that it need not
	// flush after each small batch. An idle index releases more than that after releaseBuffersAfter.
	uncachedBytes       = 2 << 20
	releaseBuffersAfter = 10 * time.Second
	// tuningRowsMax limits a step of building or dropping a compound, during which the index takes
	// no changes. tuningRetryDelay is the pause after a failed step.
	tuningRowsMax    = 16_384
	tuningRetryDelay = time.Minute

	// HistoryMax is the number of records in the history of an index, about 250 bytes each.
	// mergedDurationMax limits the time that a record of several merged batches can span.
	HistoryMax        = 256
	mergedDurationMax = 100 * time.Millisecond

	// inMemoryBuildsMax limits the number of concurrent dry runs and point-in-time builds; a dry
	// run uses a CPU and a few MiB. dryRunTimeMax limits the time for the maps of a dry run, and
	// separately for its reduce. dryRunBytesMax limits the returned entries, and separately the
	// returned reduce results.
	inMemoryBuildsMax = 2
	dryRunTimeMax     = 5 * time.Second
	dryRunBytesMax    = 2 << 20

	// pointInTimeDurationMax and pointInTimeBytesMax limit the in-memory build of an index for an
	// older snapshot. They are enough for a typical collection, but not for a very large one.
	pointInTimeDurationMax = 5 * time.Second
	pointInTimeBytesMax    = 64 << 20

	// autoIndexFieldsMax is the number of fields up to which an auto-index absorbs the fields of
	// others. Every write to the collection pays for each field, and applications that use data as
	// field names keep querying new ones.
	autoIndexFieldsMax = 128

	// provisionalMax limits the provisional indexes of a database, and droppedProvisionalMax limits
	// the remembered names of dropped ones.
	provisionalMax        = 16
	droppedProvisionalMax = 1024

	// retainedBytesMax limits the buffer that a mapContext retains from one document to the next.
	retainedBytesMax = 1 << 20
	// attachmentBytesMax limits the size of an attachment that a map loads, since it is read into
	// memory whole.
	attachmentBytesMax = 16 << 20

	// exchangeKeyBytesMax limits the keys of compare-exchange values. It is the same as the
	// cluster's limit.
	exchangeKeyBytesMax = 512

	// storedFailuresMax is the number of indexing errors that are stored. Clients depend on this
	// limit.
	storedFailuresMax = 500
	// failureBytesMax limits the message of one indexing error.
	failureBytesMax = 4 << 10
	// failurePercentMax is the percentage of failed documents at which an index enters the Error
	// state. It applies once the index has processed failureSampleMin documents, or all that exist.
	// Documents that it has yet to process count as successes.
	failurePercentMax = 15
	failureSampleMin  = 100

	// retryBackoffMin and retryBackoffMax are the initial and the maximum backoff after a temporary
	// error, as when the disk is full, or an old reader retains too many pages in memory.
	retryBackoffMin = time.Second
	retryBackoffMax = 10 * time.Second

	// An auto-index becomes idle when another index is queried at least idleAfter after its own
	// last query, and is deleted when that gap reaches deleteUnusedAfter; see Index.idleDuration.
	// supersededGrace is how long an auto-index is kept after another index serves all of its
	// queries. Clients depend on these durations.
	idleAfter         = 30 * time.Minute
	deleteUnusedAfter = 72 * time.Hour
	supersededGrace   = 15 * time.Second
)

// probationTime is how long after its build an index on probation waits for a second query. A build that
// yields looks for the end of the scans every scanPollInterval.
const (
	probationTime    = 5 * time.Minute
	scanPollInterval = 5 * time.Millisecond
)
