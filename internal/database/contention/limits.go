package contention

import (
	"time"
)

const (
	// releaseInterval is the time after which the next caller is released without a commit, because the previous
	// one may never retry.
	releaseInterval = 4 * time.Millisecond
	// waitersMax limits the waiting callers, which keep their place among the running requests. It also limits a
	// wait to about half a second.
	waitersMax = 128
)
