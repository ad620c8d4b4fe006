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
