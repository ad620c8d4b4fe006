package throttle

import "time"

const (
	// After freeFailures failures, an attempt is delayed by delayMin. The delay doubles with each
	// further failure, up to delayMax. A failure count is reset failureTTL after its last failure.
	freeFailures = 5
	delayMin     = 100 * time.Millisecond
	delayMax     = 5 * time.Second
	failureTTL   = time.Minute

	// successTTL is how long a successful login exempts a source from the failures that other
	// sources have with the same name. It is longer than the lifetime of a bearer token, so a
	// client that keeps logging in stays exempt.
	successTTL = time.Hour

	// entriesMax limits the size of each table. A full table evicts the oldest of evictionSample
	// randomly chosen entries.
	entriesMax     = 10_000
	evictionSample = 8

	// These limit the number of delayed attempts, each of which holds a connection. The limit per
	// source keeps one source from taking all slots, and from guessing in parallel.
	waitingMax          = 256
	waitingPerSourceMax = 16
)
