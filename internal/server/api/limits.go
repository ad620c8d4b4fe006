package api

// Limits of requests and responses.
const (
	// multiGetCountMax is the maximum number of requests in one multi_get. A client session sends
	// at most a few dozen.
	multiGetCountMax = 1024
	// retryAfterSeconds is the Retry-After value for a database that is being compacted or
	// restored. Compacting a small database takes less time; a large one takes minutes.
	retryAfterSeconds = "5"
)
