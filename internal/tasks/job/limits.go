package job

import (
	"time"
)

const (
	// saveEvery is the shortest time between two saves of a task that does not ask for them: so much is done again when its owner is lost.
	saveEvery = 5 * time.Second
	// saveGrace is how long the progress of a subscription waits for the Save that mostly follows, before it is saved unasked.
	saveGrace = 200 * time.Millisecond
	// restartPauseMin is the first pause after a long pass has failed.
	restartPauseMin = 250 * time.Millisecond
	// RestartPauseMax is the longest pause before a long pass that has failed starts again.
	RestartPauseMax = 30 * time.Second
	// entryBytesMax ends an entry of claims or saves; the next one takes the rest.
	entryBytesMax = 512 << 10
	// othersMax bounds the tasks that an error names.
	othersMax = 10
	// handOverTimeouts is how many election timeouts a new owner waits for a live holder to release a task. Then the term alone keeps them apart.
	handOverTimeouts = 10
	// proposeTimeouts is how many election timeouts a claim or a save may take before it is tried again.
	proposeTimeouts = 10
	// onTimeRest is the least time between two looks for documents to refresh on time. So busy databases pay for few looks, and a document is at most so late.
	onTimeRest = 25 * time.Millisecond
	// onTimeSleepMax is the most, as the clock may be set meanwhile; onTimeRestart is the pause after a failure.
	onTimeSleepMax = 10 * time.Second
	onTimeRestart  = 5 * time.Second
	// lagItemsMax bounds what is counted to tell the lag of a task: some milliseconds of reading.
	lagItemsMax = 10_000
	// errorBytesMax bounds the text of an error in the saved progress.
	errorBytesMax = 1024
)
