package monitor

import "time"

const (
	// memoryLookEvery is how often memory is looked at: a second is quick for a machine that fills up, and costs some
	// hundredths of a thousandth of a processor.
	memoryLookEvery = time.Second

	// tellEvery is how often a node tells the others how it is.
	tellEvery = time.Second

	// stuckAfter is how long a look at the databases may take until the disk is said to hang.
	stuckAfter = 5 * time.Second

	// slowShownFor is how long a slow disk operation stays a problem.
	slowShownFor = 5 * time.Minute

	// silentRounds is how many rounds a node of a small cluster may stay unheard of; where there are twice as many, one more.
	silentRounds = 3

	// watchPause is how long after a decision of the cluster it is looked at for events: thousands a second cost ten looks.
	watchPause = 100 * time.Millisecond

	// cutRounds is for how many rounds a node that is up must be out of reach until the link counts as cut. One that has just restarted is reached before.
	cutRounds = 3

	// taskEventsMax is of how many tasks the same is told one by one: thousands of subscriptions would push all else out of the event log.
	taskEventsMax = 8

	// processSamplesMax is the number of process samples that are kept: half an hour, in 40 KB.
	processSamplesMax = 360
)
