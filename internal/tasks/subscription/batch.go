package subscription

import "time"

// Batch is what a worker gets at once. It is not to be changed. The bytes of its items are used again when it is acknowledged and the worker's Next is called.
type Batch struct {
	ID    string // no other batch of the database has had it
	Items []Item
	// The JSON objects of the official messages with these names; nil where there is nothing to send.
	Includes, CounterIncludes, IncludedCounterNames, TimeSeriesIncludes []byte
}

// Item is one document of a batch.
type Item struct {
	ID, ChangeVector string
	Data             []byte // JSON, with @metadata
	Exception        string // the query's script has failed for this document, and Data has metadata only
	Try              int    // 1 for the first delivery of this version that the owner knows of
}

// Failure names a document of a batch that a worker could not handle.
type Failure struct {
	ID, Error  string
	RetryAfter time.Duration // 0: as the subscription says
}
