package api

// Limits of requests and responses.
const (
	// multiGetCountMax bounds the requests inside one multi_get: a session sends at most a few dozen.
	multiGetCountMax = 1024
	// retryAfterSeconds is when to come back to a database that is being compacted: small ones take less, large ones minutes.
	retryAfterSeconds = "5"
)
