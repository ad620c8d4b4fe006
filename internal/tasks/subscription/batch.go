package subscription

import "time"

// Batch is a set of documents that is sent to a worker at once. It must not be modified. The memory
// of its items is reused once it has been acknowledged and the worker calls Next.
type Batch struct {
	ID    string // unique among all batches of the database
	Items []Item
	// These fields hold the JSON objects for the official clients' messages of the same names. Each
	// is nil if there is nothing to send.
	Includes, CounterIncludes, IncludedCounterNames, TimeSeriesIncludes []byte
}

// Item is one document of a batch.
type Item struct {
	ID, ChangeVector string
	Data             []byte // JSON, including @metadata
	Exception        string // set if the query's script failed for this document; Data then has only the metadata
	Try              int    // delivery attempt of this version as far as the owner knows, starting at 1
}

// Failure identifies a document of a batch that a worker could not process.
type Failure struct {
	ID, Error  string
	RetryAfter time.Duration // 0 means the subscription's backoff
}
