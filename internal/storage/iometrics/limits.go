package iometrics

import "time"

// Limits of a Recorder and of an export file.
const (
	// EventsMax is the number of events that a Recorder keeps, at 48 bytes each. At the highest
	// rate at which a disk can make individual commits durable, that is about one second's worth,
	// so a reader that polls twice a second misses none.
	EventsMax = 8192
	// eventsMin is the initial capacity of the ring buffer. It keeps the cost at a few KiB per
	// environment on a node with hundreds of idle databases.
	eventsMin = 32
	// copyEventsMax is the maximum number of events that a reader copies each time it holds
	// Recorder.mu.
	copyEventsMax = 32
	// MinutesMax is the number of minutes for which per-minute statistics are kept.
	MinutesMax = 60
	// runningMax is the number of concurrent operations that can be tracked. That is ample, because
	// the I/O of an environment comes from its writer and three background goroutines: the flusher,
	// the syncer and the journal preparer.
	runningMax = 16
	// SlowMax is the number of slow operations that are listed. Older slow operations are only
	// counted.
	SlowMax = 32
	// DurationMax limits the duration of an event to about six days. Up to this limit, a duration
	// survives conversion to milliseconds as a float64 exactly.
	DurationMax = 1 << 49 * time.Nanosecond

	// lineBytesMax limits the length of a line in an export file.
	lineBytesMax = 64 << 10
	// environmentsMax limits the number of environments in an export file, which covers a database
	// and its indexes.
	environmentsMax = 1024
	// fileEventsMax limits the number of events that ReadExport accepts in one export file. A
	// million events take 100 MB of memory to read.
	fileEventsMax = 1 << 20
	// timelineWidthMax limits the number of columns in a timeline.
	timelineWidthMax = 1000
)
