package transfer

import "time"

// Limits of exports and imports.
const (
	// exportBatchBytes is the approximate size of one read of the database: large enough to
	// amortize its overhead, and small enough to buffer while output is being sent.
	exportBatchBytes = 1 << 20
	// exportBatchItemsMax limits the items examined in one read, including the items that are
	// filtered out.
	exportBatchItemsMax = 10_000
	// batchBytes and batchItemsMax limit one transaction of an import. Larger ones are no faster,
	// and block other writers longer.
	batchBytes    = 4 << 20
	batchItemsMax = 4096
	// itemShare limits an item to 1/itemShare of the memory that an import can have.
	itemShare = 4
	// idleAfter is how long an import waits for more of its file before it commits an incomplete batch.
	idleAfter = time.Second
	// reportTextBytesMax limits each ID and message in a report.
	reportTextBytesMax = 2 << 10

	// exportBufferBytes estimates the buffers of an export, and serialExportBufferBytes those of one that
	// compresses one block at a time.
	exportBufferBytes       = 8 << 20
	serialExportBufferBytes = 3 << 20
	// exportCopies estimates the memory for exporting a document, as a multiple of its size.
	exportCopies = 5

	// exchangesMax limits the compare-exchange values in one Raft command.
	exchangesMax = 1024
	// exchangeAttemptsMax limits the retries of such a command when one of its values was written
	// concurrently.
	exchangeAttemptsMax = 8
	// pendingContentBytes and pendingContentsMax limit the attachment contents that are buffered
	// before they are written together.
	pendingContentBytes = 4 << 20
	pendingContentsMax  = 1024
	// contentsMax limits the distinct attachment contents in one file. An import keeps about 200
	// bytes for each. The limit does not apply to backups and restores.
	contentsMax = 1 << 20
	// hiddenMax limits Position.Hidden, the deleted documents with remaining extensions. If there
	// are more, the next backup is a full one.
	hiddenMax = 1000
	// recentIDsMax limits the IDs that a backup remembers in order to avoid writing an item twice.
	// A duplicate item is harmless.
	recentIDsMax = 1 << 16
	// idsSeenMax limits the IDs of a plain file that an import remembers to detect duplicates. They
	// take about 40 MiB. A repetition of an ID that was not remembered is not counted in
	// Outcomes.DuplicateCount, but like any other write to an existing document.
	idsSeenMax = 1 << 20
	// idSetMax limits an idSet, which then takes 76 MiB (BenchmarkIDSet).
	idSetMax = 1 << 23
	// deferredBytesMax limits the revisions that extensionGuard keeps until it reads the tombstones.
	deferredBytesMax = 64 << 20
	// previewCount and previewBytesMax limit the documents that a dry run shows.
	previewCount    = 20
	previewBytesMax = 1 << 20
	// keySampleCount is the number of documents in which a field must be unique to be suggested as
	// the ID. keyCandidatesMax limits the fields that are tried.
	keySampleCount   = 10_000
	keyCandidatesMax = 4
	// ReportEntriesMax limits the problems and the notes whose text a report keeps. Further
	// problems are only counted.
	ReportEntriesMax = 1000
	// listedNamesMax limits the settings or connection strings that one note names.
	listedNamesMax = 20
	// recordBytesMax limits a part of the database record that is kept in memory until the end of
	// an import.
	recordBytesMax = 16 << 20
)

// settingsBytesMax limits the settings in a database record, because each unknown one is compared
// with all known ones. It fits about a thousand settings.
const settingsBytesMax = 64 << 10
