package taskapi

import "time"

// Limits of requests and responses.
const (
	// heartbeatInterval is the time between two heartbeats (empty lines) in a worker's stream.
	// Clients rely on it.
	heartbeatInterval = time.Second
	// streamCloseTimeout is how long a worker may take to read the remaining data after its stream
	// has ended.
	streamCloseTimeout = time.Second
	// pollWaitMax limits how long a poll for a batch waits, because the server cannot detect during
	// the wait that the worker's host has disappeared.
	pollWaitMax = 5 * time.Minute
	// deadLettersPageMax limits a page of dead letters, which is built in memory.
	deadLettersPageMax = 10_000
	// canceledImportGrace is how long a read from the client may still block after an import was
	// canceled. If the client keeps sending, its reads finish within this time, and it gets the
	// error response. Interrupting the read at once would prevent that: nothing can be read after
	// an interrupted read, so the connection breaks.
	canceledImportGrace = time.Second
	// drainTimeMax limits how long the rest of the body is read and discarded after an import has
	// stopped early. Many clients read the response only after they have sent the whole body; see
	// drainImport.
	drainTimeMax = 30 * time.Second
)

// The default and the maximum number of items that a dry run of a subscription returns.
const (
	dryRunItemsDefault = 10
	dryRunItemsMax     = 1024
)

// reportedURLBytesMax limits the URL that a sink reports. It fits the longest DNS name and a port.
const reportedURLBytesMax = 300
