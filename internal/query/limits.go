package query

// sortedIDsMax bounds how many ids are held in memory to yield them in descending order: about 64 MiB with ids of 40 bytes.
const sortedIDsMax = 1 << 20

// fieldsMax bounds how many fields a query can have an automatic index made for. Every write of the collection pays for each of them.
const fieldsMax = 200

// relatedMax is how many documents that rows refer to are kept while an answer is made, so that they need not be looked up again.
const relatedMax = 1024

// relatedBytesMax bounds them where they are large: 16 MiB for each query that runs.
const relatedBytesMax = 16 << 20

// distinctMax bounds how many different rows select distinct remembers: about 64 MiB.
const distinctMax = 1 << 20

// stepsAhead is how many runs of scripts a query may spend the steps of before its rows have brought them: some rows may have long arrays, if most have not.
const stepsAhead = 100

// seriesRowsMax bounds how many entries or buckets of a time series one row of an answer has: some 64 MiB of text.
const seriesRowsMax = 500_000

// includedMax bounds how many documents one answer brings beside its rows; their ids are kept until the last row.
const includedMax = 1 << 20

// batchIncludedBytesMax bounds the documents, the counters and the time series that come with one batch of a subscription, each: they are held until it is acknowledged.
const batchIncludedBytesMax = 16 << 20

// calledMax bounds how many functions that the conditions of a subscription call are looked up when it is created. Others fail with the first document.
const calledMax = 64
