package operation

import "time"

const (
	// finishedRetention is how long the status of a finished operation remains available. That is
	// ample, because clients poll every half second.
	finishedRetention = time.Hour
	// finishedMax limits the number of finished operations that are retained. The oldest are
	// dropped first.
	finishedMax = 1000
	// runningMax limits the number of concurrent operations. Each has a goroutine, and most are
	// expensive.
	runningMax = 1000
	// reservedMax limits the number of IDs that are reserved but unused. The oldest are dropped
	// first.
	reservedMax = 10_000
)

const (
	// idMax is the largest ID, after which IDs continue at 1. The official Java client decodes some
	// IDs as 32-bit integers.
	idMax = 1<<31 - 1
	// firstIDMax limits the first ID of a registry, so that it issues a billion ascending IDs before
	// they wrap around.
	firstIDMax = 1 << 30
	// idsPerSave is the number of IDs that one write of their upper bound covers.
	idsPerSave = 10_000
)
