package backup

import "time"

// Snapshots.
const (
	// partPages is the number of pages in a part, which is one file of a snapshot (16 MiB). A
	// snapshot holds filesInFlight+1 parts in memory, which must fit on a small machine even if
	// nothing compresses.
	partPages     = 2048
	filesInFlight = 2 // one file is read back while the next is written
	// A snapshot runs another round, up to roundsMax, if more than tailBytesMax were journaled
	// during the last one. The journal records of the final round are the snapshot's tail, which a
	// restore has to replay.
	tailBytesMax = 64 << 20
	roundsMax    = 5
	// draftAgeMax is how long an interrupted snapshot can be resumed. It is well below the age at
	// which retention deletes its files.
	draftAgeMax       = 3 * 24 * time.Hour
	draftSaveInterval = 10 * time.Second // interval for saving a draft; bounds what is uploaded again after a crash
	// objectLockMargin extends the object lock of a chain, so that the chain accepts incremental
	// backups until the next full backup is complete, provided that it starts on time.
	objectLockMargin = time.Hour
	// spoolMemoryBytes is how much a spool buffers in memory before it writes to a temporary file.
	spoolMemoryBytes = 4 << 20
)

// The continuous log.
const (
	// pollInterval is how often the goroutines of Ship check for work.
	pollInterval = time.Second
	// barrierTimeout bounds how long a backup waits for this node to catch up with the Raft log
	// (see Runner.awaitRaftLog), because a backup must also work without a quorum.
	barrierTimeout = 2 * time.Second
	// unsyncedShippingMax is how long the commits of a strict replica are shipped after it was last known to be
	// current. It covers the last writes before the loss of the majority.
	unsyncedShippingMax = 10 * time.Second
	// shipInterval is the interval at which a shipper uploads new commits. A commit must reach the
	// target within 10 seconds, and this leaves more than half of that time for the upload.
	shipInterval     = 4 * time.Second
	logFileBytes     = 4 << 20         // bytes of records per log file; each target has one such file in memory
	finalShipTimeout = 2 * time.Second // time allowed for shipping the last commits when the task stops
	// auditInterval is how often a shipper lists its target to check that no file is missing.
	auditInterval = 10 * time.Minute
	// The pause between audits is at least auditPauseFactor times the duration of the last listing,
	// so that a long log is not listed continuously.
	auditPauseFactor = 100
	// replayBytesMax limits the size of the log files since the last snapshot; beyond it, Ship
	// takes another snapshot. This much log takes about two minutes to restore.
	replayBytesMax = 2 << 30
	// The shipped log can serve as an incremental backup, unless the changed pages would be
	// smaller. That comparison reads the data file, so it is skipped while the log since the last
	// backup is smaller than compareLogBytesMin.
	compareLogBytesMin = 32 << 20
	deltasMax          = 256 // consecutive deltas of cluster data; a restore fetches each one
	// fullClusterDataInterval is the age after which a full file of cluster data replaces the next
	// delta. Retention can delete only deltas that are followed by a full file.
	fullClusterDataInterval = 24 * time.Hour
	// backoffMin and backoffMax bound the backoff between the backups that Ship starts.
	backoffMin = 5 * time.Second
	backoffMax = 10 * time.Minute
)

// tuning holds the limits that tests reduce.
type tuning struct {
	partPages, logFileBytes                          int
	tailBytesMax, replayBytesMax, compareLogBytesMin int64
}

var defaultTuning = tuning{partPages, logFileBytes, tailBytesMax, replayBytesMax, compareLogBytesMin}

// Targets that are slow or hang.
const (
	// lagMax is how long the other targets wait for a slow one to receive a file. The slow
	// target gets the remaining files in a second pass.
	lagMax = 15 * time.Second
	// stallMax is how long a call to a target may go without transferring a byte. It is longer than
	// the timeout of remote targets, which retry a stalled request.
	stallMax = 2 * time.Minute
	// abandonAfter is how long the watchdog waits for a canceled call. A hung remote file system
	// ignores the context.
	abandonAfter = 5 * time.Second
	// readBytesMax limits the buffer through which the watchdog passes each Read of a download.
	readBytesMax = 256 << 10
)

// Pacing; see pacer.
const (
	// busyWindow is how long after a commit the database still counts as busy.
	busyWindow = 100 * time.Millisecond
	// pauseFactor is the ratio of pause time to work time while the database is busy.
	pauseFactor = 3
	// firstRoundPauseFactor replaces pauseFactor in the first round of a snapshot, which does most
	// of the work. That round can afford long pauses, because a restore replays only the log that
	// is written during the last round. Later rounds must catch up with the writers.
	firstRoundPauseFactor = 11
	// yieldBytes is how much a yieldingTarget downloads between two pauses, each of which lasts
	// yieldPause.
	yieldBytes = 128 << 10
	yieldPause = 3 * time.Millisecond
	pauseMin   = time.Millisecond // shortest pause of a pacer: the resolution of timers
	pauseMax   = time.Second
)

// Verification, and limits of the task's state.
const (
	// watchInterval is how often Watch checks whether a verification or a drill is due.
	watchInterval = 10 * time.Minute
	// verifyInterval is how often Watch verifies a share of the files in each target.
	verifyInterval = time.Hour
	// drillRetryAfter is how long Watch waits before it repeats a failed drill.
	drillRetryAfter = 6 * time.Hour
	// drillInterval is how often Watch runs a drill for a continuous task.
	drillInterval = 24 * time.Hour
	// fullVerifyPeriod is the period within which Watch reads every stored file again.
	fullVerifyPeriod = 30 * 24 * time.Hour
	// partialUploadAgeMax is the age at which a partly uploaded file is deleted from a target.
	partialUploadAgeMax = 24 * time.Hour
	// gapsMax and damagedFilesMax limit the gaps and the names of damaged files in the state of a
	// target.
	gapsMax         = 20
	damagedFilesMax = 1000
	// reportedNamesMax limits the damaged files, warnings and refused deletions that are reported
	// for a target.
	reportedNamesMax = 20
)
