package query

// sortedIDsMax limits the number of IDs that are held in memory to yield them in descending order:
// about 64 MiB with 40-byte IDs.
const sortedIDsMax = 1 << 20

// fieldsMax limits the number of fields that a query can require of an auto-index. Every write to
// the collection pays for each field.
const fieldsMax = 200

// relatedCacheMax limits the related documents that a query caches to avoid repeated lookups.
const relatedCacheMax = 1024

// relatedCacheBytesMax limits the total size of the related documents that one query caches.
const relatedCacheBytesMax = 16 << 20

// distinctMax limits the number of distinct rows that select distinct tracks: about 64 MiB.
const distinctMax = 1 << 20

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

// sortBytesMax limits the memory of a sort without an index: about 400,000 rows. A sort with a limit
// holds only twice the rows up to the end of its page. groupBytesMax limits the memory of the groups
// that a query computes: about 150,000 with one aggregate.
const (
	sortBytesMax  = 64 << 20
	groupBytesMax = 64 << 20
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
