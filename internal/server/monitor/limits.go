package monitor

import "time"

const (
	// memoryCheckInterval is how often memory is checked. One second is fast enough for a machine
	// that is running out of memory, and costs a few thousandths of a percent of a CPU.
	memoryCheckInterval = time.Second

	// reportInterval is how often a node publishes its health to the other nodes.
	reportInterval = time.Second

	// sampleAgeMax is the age of the latest health sample beyond which the disk is reported as
	// stalled, because sampling the databases has blocked.
	sampleAgeMax = 5 * time.Second

	// slowIOReportPeriod is how long a slow disk operation is reported as a problem.
	slowIOReportPeriod = 5 * time.Minute

	// missedReportsBase is the base number of report intervals without a report after which a node
	// counts as unresponsive. The bit length of the number of nodes is added to it, so each
	// doubling of the cluster allows one more interval.
	missedReportsBase = 3

	// watchDebounce is how long the watcher waits after a change of the cluster's state before it
	// checks for events, so that thousands of changes per second cause only ten checks.
	watchDebounce = 100 * time.Millisecond

	// partitionRounds is the number of rounds (calls of watcher.checkReports, one per second) for
	// which a running node must be unreachable before it counts as partitioned from this one. A
	// node that has just restarted becomes reachable sooner.
	partitionRounds = 3

	// taskEventsMax is the number of tasks with the same change above which they share one event.
	// Without this limit, thousands of subscriptions would push everything else out of the event
	// log.
	taskEventsMax = 8

	// processSamplesMax is the number of process samples that are kept: half an hour, in 40 KB.
	processSamplesMax = 360
)
