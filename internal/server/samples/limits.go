package samples

import "time"

const (
	// Interval is the time between two samples.
	Interval = 5 * time.Second
	// retention is how long a Window keeps samples.
	retention = 5 * time.Minute
	// samplesMax bounds the number of samples in a Window even if the clock jumps. A full window of
	// a busy database takes about 5 KB.
	samplesMax = int(retention/Interval) + 1
)
