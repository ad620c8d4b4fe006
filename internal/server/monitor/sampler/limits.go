package sampler

import "time"

const (
	// Interval is the time between two snapshots.
	Interval = time.Second

	// idleInterval is the time between two reads of a source that skips an idle database. It bounds
	// the delay of changes that idleDetector does not see.
	idleInterval = 30 * time.Second

	// readTimeout is how long a round waits for its sources, first while they are read in turn, and
	// again while the rest are read concurrently. A snapshot is late by at most twice this time.
	readTimeout = 100 * time.Millisecond
)
