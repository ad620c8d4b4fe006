package elasticsearch

import "time"

const (
	// requestBytes is the size at which a batch is split into several requests. Servers work best
	// with a few megabytes, and by default reject more than 100 MB.
	requestBytes = 8 << 20
	// responseBytesMax limits how much of a response is read.
	responseBytesMax = 64 << 20
	// idBytesMax is the server's limit for the ID of an entry.
	idBytesMax = 512
	// hitsMax is the server's default limit for search results. This package also applies it to the
	// lists of IDs in a query, for which servers have a similar limit.
	hitsMax = 10_000
	// probedEntries is the number of entries per document that deleteByEntryID tries first. It is
	// more than one because a rejected entry leaves a gap in the sequence numbers of a document's
	// entry IDs.
	probedEntries = 16
	// reasonBytesMax limits how much of the server's error reason is quoted in an error.
	reasonBytesMax = 500
	// requestTimeout is longer than the minute that a server waits for a shard.
	requestTimeout = 2 * time.Minute
)
