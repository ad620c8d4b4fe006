package eventlog

import "time"

const (
	// EventsMax is how many events are kept; each new one replaces the oldest.
	EventsMax = 2048
	// FileBytes is the size of the file: 1 MiB.
	FileBytes = EventsMax * slotBytes
	// wordBytesMax bounds the kind, the severity and the node of an event, and databaseBytesMax its database. The text gets the rest of the slot.
	wordBytesMax     = 16
	databaseBytesMax = 160
	// retryEvery is how often a file that could not be written is tried again.
	retryEvery = 5 * time.Second
	// closePatience is how long Close waits for a disk that hangs.
	closePatience = 2 * time.Second
	// foldFirst is how long repeats of an event are counted before their number is logged. While they go on that time doubles, up to foldLast: a day of them takes 30 slots.
	foldFirst = time.Minute
	foldLast  = time.Hour
	// foldsMax is how many different repeating events are told apart. Others are counted by kind, so that a stranger cannot push the history out.
	foldsMax = 16
)
