package throttle

import "time"

const (
	// After failuresBeforeDelay failures, an attempt is delayed by delayMin. The delay doubles with
	// each further failure, up to delayMax. A failure count is reset failureTTL after its last
	// failure.
	failuresBeforeDelay = 5
	delayMin            = 100 * time.Millisecond
	delayMax            = 5 * time.Second
	failureTTL          = time.Minute

	// successTTL is how long a source that has logged in with a name is exempt from the delay for
	// that name's failures. Failed guesses from elsewhere thus do not slow down the rightful user
	// of the name. successTTL is longer than the lifetime of a bearer token, so a client that keeps
	// logging in stays exempt.
	successTTL = time.Hour

	// entriesMax limits the size of each counterTable. A full table evicts the least recently
	// updated of evictionSample randomly chosen entries.
	entriesMax     = 10_000
	evictionSample = 8

	// These limit the number of delayed attempts, each of which holds a connection. The limit per
	// source keeps one source from taking all slots, and from guessing in parallel.
	waitingMax          = 256
	waitingPerSourceMax = 16
)
