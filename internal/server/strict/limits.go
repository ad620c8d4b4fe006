package strict

import "time"

const (
	// readyWaitMax is how long a request waits for a replica that is entering strict mode, or that
	// lacks earlier writes. Among healthy nodes, a switch takes a second or two.
	readyWaitMax = 5 * time.Second
	// retryDelay is the pause before a check or a proposal that has failed is repeated.
	retryDelay = 20 * time.Millisecond
	// followRetryDelay is that pause for the goroutine that follows the log.
	followRetryDelay = 250 * time.Millisecond
	// applyWaitMax is how long a read waits for the committer or the replica's goroutine to apply the
	// log, before it queues that work itself.
	applyWaitMax = 20 * time.Millisecond
	// turnTimeoutMin is how long nodes wait for one that has the turn, in addition to twice the time
	// that its rejected attempt took. A node that fails during its turn delays writes for this long.
	turnTimeoutMin = 250 * time.Millisecond
	// sequenceOffsetMax bounds the random part of a replica's first sequence number. Sequence numbers
	// follow the clock in nanoseconds, so it amounts to about a second.
	sequenceOffsetMax = 1 << 30
	// followInterval is the pause after a replica has applied the write sets of other nodes, so that
	// several share one commit. A read ends the pause.
	followInterval = 40 * time.Millisecond
)
