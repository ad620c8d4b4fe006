package schedule

import "time"

const (
	// backoffMin and backoffMax bound the delay after a scheduled backup has failed. The delay
	// doubles with each consecutive failure.
	backoffMin = 10 * time.Second
	backoffMax = 30 * time.Minute
	// sleepMax is the longest sleep before the clock is read again, since it may have been
	// adjusted. It is also the retry interval for a task that cannot be opened.
	sleepMax = time.Minute
	// clockSkewMax is how far in the future a time in a status may be before it is attributed to a
	// wrong clock.
	clockSkewMax = 24 * time.Hour
	// saveInterval is how often a status is written to the Raft log when only the fields that
	// Status.fingerprint omits have changed.
	saveInterval = time.Minute
	// staleAfter is the age of a saved status at which its owner is assumed to have stopped.
	staleAfter = 3 * saveInterval
	// unprotectedTimeMax is how far the continuous log may lag without a warning.
	unprotectedTimeMax = 10 * time.Second
	// gapWarningPeriod is how long a gap is still reported as a warning after it was closed.
	gapWarningPeriod = 24 * time.Hour

	// These limit what a Status holds: the drills of the task, the gaps and the names of damaged
	// files per target, and the length of each message or name. They keep a status with four
	// targets well below state.TaskProgressBytesMax.
	drillsMax       = 5
	gapsMax         = 5
	damagedFilesMax = 5
	textBytesMax    = 400
)
