package query

import "time"

// fieldsMax limits the number of fields that a query can require of an auto-index. Every write to
// the collection pays for each field.
const fieldsMax = 200

// relatedCacheMax limits the related documents that a query caches to avoid repeated lookups.
const relatedCacheMax = 1024

// relatedCacheBytesMax limits the total size of the related documents that one query caches. They
// also take at most 1/relatedCacheShare of the limit of its account.
const (
	relatedCacheBytesMax = 16 << 20
	relatedCacheShare    = 128
)

// initialStepBudgetRuns is a query's initial budget of script execution steps, as a multiple of the
// limit for one run (see Result.runScript). It lets some rows exceed that limit, as long as most do
// not.
const initialStepBudgetRuns = 100

// seriesItemsMax limits the time series entries or buckets in one row: about 64 MiB of JSON.
const seriesItemsMax = 500_000

// includedMax limits the number of documents that one result includes. Their IDs are kept in memory
// until the last row.
const includedMax = 1 << 20

// batchIncludedBytesMax limits the size of the included data in one subscription batch, separately
// for documents, counters and time series. The data is held until the batch is acknowledged.
const batchIncludedBytesMax = 16 << 20

// checkedCallsMax limits how many function names in a subscription's JavaScript conditions are
// checked for existence when the subscription is created. An unknown function beyond this limit
// fails on the first document instead.
const checkedCallsMax = 64

// keptDocumentBytesMax limits the documents that a query by IDs keeps from counting them. It reads the
// others again.
const keptDocumentBytesMax = 512 << 10

// outputChunkBytes is the size of the pieces in which long output is moved and accounted for.
const outputChunkBytes = 16 << 10

// Estimates of memory, each with room for its container to grow.
const (
	documentBytes = 384 // a docstore.Document without its body
	mapEntryBytes = 56  // an entry with a key of two words
	includeBytes  = 96  // an element of an includeSet, without its strings
	wordBytes     = 320 // a name or a value in the text of a query
	listItemBytes = 192 // a value in a parameter
	textCopies    = 3   // of the bytes of both
)

// ambiguousNamesMax limits the names of one query for which the planner asks whether they are stored.
// Each answer may take a scan of the collection.
const ambiguousNamesMax = 256

// mentionsMax limits the fields of one query that hints check.
const mentionsMax = 1024

// probedDocumentsMax limits the documents that are read to find the collection of a loaded document.
const probedDocumentsMax = 16

// pagedCandidatesMax limits the candidates that a vector search takes by default to fill its page.
const pagedCandidatesMax = 10_000

// joinCacheFactor enlarges the cache of related documents for joins and groupings, which read all rows.
const joinCacheFactor = 8

// parallelDocumentsMin is the number of documents from which a scan uses several workers. They take
// blockDocuments at a time, which is about a millisecond of work.
const (
	parallelDocumentsMin = 20_000
	blockDocuments       = 2048
)

// keptHitsMax is the size of the longest page whose hits a filter keeps, at keptHitBytes each besides their IDs.
const (
	keptHitsMax  = 1024
	keptHitBytes = 112
)

// utcOffsetMax is the largest offset of a time zone.
const utcOffsetMax = 14 * time.Hour
