package notification

import "time"

const (
	// PostponeMax limits how long an alert can be postponed. A dismissal can last longer.
	PostponeMax = 365 * 24 * time.Hour

	// reportAgeMax is how long the alerts of a silent node are still listed.
	reportAgeMax = 10 * time.Second

	// eventsPerRuleMax is the number of events that one rule writes at once. The rest share one
	// event, so that a fault of 500 databases does not push its own cause out of the event log.
	eventsPerRuleMax = 8

	// logQueueMax is the number of snapshots whose changes can wait for a blocked log.
	logQueueMax = 256

	// joinRefusalAgeMax is how long a refused join counts. It is longer than the pause between two
	// attempts, and shorter than the hold of NodeRefused, so only repeated refusals raise the alert.
	joinRefusalAgeMax = 4 * time.Second

	// stallDurationMin is the duration of a batch above which WriteStall is raised.
	stallDurationMin = time.Second
)
