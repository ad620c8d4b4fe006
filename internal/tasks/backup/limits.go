package backup

import "time"

// Snapshots.
const (
	// partPages is 16 MiB. A snapshot holds filesInFlight+1 parts in memory, which must fit a small machine even if nothing compresses.
	partPages     = 2048
	filesInFlight = 2 // one is read back while the next is written
	// A snapshot goes on with another round while more than tailBytesMax were journaled during the last one: a restore has to replay them.
	tailBytesMax = 64 << 20
	roundsMax    = 5
	// draftAgeMax is how long an interrupted snapshot is resumed. It is well below the age at which retention removes its files.
	draftAgeMax = 3 * 24 * time.Hour
	saveEvery   = 10 * time.Second // what a crash sends again
	// lockSlack lets a chain take increments until its successor is complete, if that starts on time.
	lockSlack        = time.Hour
	spoolMemoryBytes = 4 << 20
)

// The continuous log.
const (
	pollEvery = time.Second
	// barrierTimeout bounds how long a backup waits for the cluster's log. It must also work without a majority.
	barrierTimeout = 2 * time.Second
	// shipEvery leaves more than half of the promised 10 seconds for the upload.
	shipEvery    = 4 * time.Second
	logFileBytes = 4 << 20         // of records; each target has one such file in memory
	finishWithin = 2 * time.Second // for the last commits, when the task stops
	auditEvery   = 10 * time.Minute
	// auditPauseFactor times as long as a listing took passes until the next, so that a long log is not listed all the time.
	auditPauseFactor = 100
	// replayBytesMax, of packed log since the last snapshot, takes about two minutes to restore.
	replayBytesMax = 2 << 30
	// Below weighBytesMin of log it is not worth reading the data file to see whether its changed pages are smaller.
	weighBytesMin = 32 << 20
	deltasMax     = 256            // of cluster data in a row; a restore fetches each
	wholeEvery    = 24 * time.Hour // retention can only remove deltas that a whole file follows
	retryMin      = 5 * time.Second
	retryMax      = 10 * time.Minute
)

// tuning has the limits that tests make small.
type tuning struct {
	partPages, logFileBytes                     int
	tailBytesMax, replayBytesMax, weighBytesMin int64
}

var usualTuning = tuning{partPages, logFileBytes, tailBytesMax, replayBytesMax, weighBytesMin}

// Targets that are slow or hang.
const (
	// lagMax is how long targets that have a file wait for one that has not. That one gets the rest afterwards.
	lagMax = 15 * time.Second
	// stallMax is how long a call may move no byte. It is above the limit of remote targets, which repeat a stalled request.
	stallMax = 2 * time.Minute
	// abandonAfter is how long a canceled call is waited for. A remote file system that hangs does not heed a context.
	abandonAfter = 5 * time.Second
	readBytesMax = 256 << 10
)

// Pacing; see pacer.
const (
	busyFor     = 100 * time.Millisecond
	pauseFactor = 3
	// gentleFactor is for the first round of a snapshot, which is most of its work and needs no log. Later ones must catch up with the writers.
	gentleFactor = 11
	yieldBytes   = 128 << 10 // of a file that is read back, between two pauses
	yieldFor     = 3 * time.Millisecond
	pauseMin     = time.Millisecond // timers are not finer
	pauseMax     = time.Second
)

// Verification, and what is remembered.
const (
	watchEvery   = 10 * time.Minute
	verifyEvery  = time.Hour
	drillRetry   = 6 * time.Hour
	drillEvery   = 24 * time.Hour
	verifyWithin = 30 * 24 * time.Hour
	sweepAfter   = 24 * time.Hour
	gapsMax      = 20
	damagedMax   = 1000
	namesShown   = 20 // of damaged files and refused removals
)
