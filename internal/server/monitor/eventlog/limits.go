package eventlog

import "time"

const (
	// EventsMax is the number of events that the log keeps. After that, each new event replaces the
	// oldest.
	EventsMax = 2048
	// FileBytes is the size of the file: 1 MiB.
	FileBytes = EventsMax * slotBytes
	// labelBytesMax limits the kind, severity and node of an event, and databaseBytesMax limits its
	// database name. The text gets the rest of the slot.
	labelBytesMax    = 16
	databaseBytesMax = 160
	// retryInterval is the time between attempts to write the file after a failure.
	retryInterval = 5 * time.Second
	// closeTimeout is how long Close waits for a stalled disk.
	closeTimeout = 2 * time.Second
	// initialRepeatPeriod is how long repeats of an event are counted before their count is logged.
	// While the repeats continue, the period doubles up to repeatPeriodMax, so a full day of
	// repeats takes 30 slots.
	initialRepeatPeriod = time.Minute
	repeatPeriodMax     = time.Hour
	// repeatCountersMax is the number of distinct repeating events that are counted separately. Any
	// further events are counted together by kind, so that an unauthenticated peer cannot push the
	// history out of the log.
	repeatCountersMax = 16
)
