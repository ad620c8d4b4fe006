package monitor

import "time"

const (
	// memoryCheckInterval is how often memory is checked. One second is fast enough for a machine
	// that is running out of memory, and costs a few thousandths of a percent of a CPU.
	memoryCheckInterval = time.Second

	// reportInterval is how often a node publishes its health to the other nodes.
	reportInterval = time.Second

	// healthAgeMax is how long the read of a database may block before the disk is reported as
	// stalled. The last complete read is then five seconds old.
	healthAgeMax = 4 * time.Second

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

	// rateIntervalMin is the shortest time over which a rate is computed. The system counts CPU
	// time in steps of 10 ms.
	rateIntervalMin = 500 * time.Millisecond

	// openFilesInterval is how often file descriptors are counted, which takes a millisecond for a
	// thousand. inspectedFilesMax bounds the descriptors whose kind is looked up.
	openFilesInterval = 3 * time.Second
	inspectedFilesMax = 2000

	// clockOffsetsMax is the number of reports from which the clock of a peer is estimated.
	clockOffsetsMax = 3

	// backlogTimeMax bounds the time that one read spends on the lag and dead letters of the tasks
	// of a database, to 2% of a CPU. The remaining tasks keep their values until their turn.
	backlogTimeMax = 20 * time.Millisecond
	// backlogAgeMax is how often a backlog is counted without a commit or progress. Documents also
	// become due as time passes, and other clusters acknowledge changes.
	backlogAgeMax = 10 * time.Second
)
