package samples

import "time"

const (
	// Interval is the time between two samples.
	Interval = 5 * time.Second
	// retention is how long a Window keeps samples.
	retention = 5 * time.Minute
	// samplesMax bounds the samples of a Window even if the clock jumps. That is 5 KB for a busy
	// database.
	samplesMax = int(retention/Interval) + 1
)
