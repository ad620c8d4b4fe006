package throttle

import "time"

const (
	// After freeFailures, attempts wait delayFirst, and twice as long after each further failure, up to delayMax. A count ends forgetAfter after its last failure.
	freeFailures = 5
	delayFirst   = 100 * time.Millisecond
	delayMax     = 5 * time.Second
	forgetAfter  = time.Minute

	// trustFor is how long a success exempts a source from the failures of others with the same name. It spans several renewals of a token.
	trustFor = time.Hour

	// entriesMax bounds each table. A full one drops the oldest of evictionSample entries.
	entriesMax     = 10_000
	evictionSample = 8

	// Each waiting attempt holds a connection. The limit for one source keeps it from taking all places, and from guessing in parallel.
	waitingMax         = 256
	waitingOfSourceMax = 16
)
