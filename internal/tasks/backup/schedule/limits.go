package schedule

import "time"

const (
	// retryMin and retryMax bound the pause after a scheduled backup has failed, which doubles while it keeps failing.
	retryMin = 10 * time.Second
	retryMax = 30 * time.Minute
	// sleepMax is the longest wait without a look at the clock, which may be set meanwhile. A task that cannot be opened is tried as often.
	sleepMax = time.Minute
	// futureMax is how far ahead a time in a status may lie until it is put down to a wrong clock.
	futureMax = 24 * time.Hour
	// saveEvery is how often a status goes into the cluster's log when only figures have moved.
	saveEvery = time.Minute
	// staleAfter is the age of a saved status at which its owner is no longer believed to be at work.
	staleAfter = 3 * saveEvery
	// unprotectedMax is how far the continuous log may be behind without a warning.
	unprotectedMax = 10 * time.Second
	// gapShownFor is how long a gap that is closed stays a warning.
	gapShownFor = 24 * time.Hour

	// What follows keeps a status with four targets well below state.TaskProgressBytesMax.
	drillsMax    = 5
	gapsMax      = 5
	damagedMax   = 5
	textBytesMax = 400
)
