package integrity

import "time"

const (
	// watchInterval is how often the healer looks for damage that reads have found.
	watchInterval = 2 * time.Second
	// healPauseMax limits the pause between attempts to heal a replica.
	healPauseMax = 5 * time.Minute
	// handoverStep is how long a damaged replica waits for its links before it examines their errors. It
	// also lets other replicas deliver intact copies of what it would have to omit.
	handoverStep = 10 * time.Second
	// blockedStepsMax is the number of steps that end in damage before a handover gives up. It covers the
	// pause before a link reconnects.
	blockedStepsMax = 3
	// handoverStepsMax ends an attempt whose peers do not take the changes.
	handoverStepsMax = 30
	// intactTimeout limits the wait for another node's scrub of its replica.
	intactTimeout = 6 * time.Hour
	// rebuildInterval keeps a failing disk from rebuilding an index continuously.
	rebuildInterval = 10 * time.Minute

	// scrubStepBytes is what a scrub reads between two pauses.
	scrubStepBytes = 4 << 20
	// scheduleInterval is how often the schedule is checked, and a running scrub saves its position. The
	// first check waits this long too, because a node that has just started has other work.
	scheduleInterval = 10 * time.Minute
	// verifyPauseFactor makes a scheduled comparison pause this many times as long as it works, but at most
	// verifyPauseMax at a time.
	verifyPauseFactor = 9
	verifyPauseMax    = 5 * time.Second
)
