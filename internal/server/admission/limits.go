package admission

import "time"

const (
	// timeSlice is how long the Go scheduler lets a goroutine run. The processors count as saturated
	// if a runnable request waits longer than this.
	timeSlice = 10 * time.Millisecond
	// samplePeriod is the number of requests of which one measures that wait on a node that is not
	// saturated.
	samplePeriod = 64
	// runningUnpacedMax is the number of running requests above which further growth is paced by the
	// scheduler. It is enough to fill group commits.
	runningUnpacedMax = 256
	// longQueueMin is the length from which the queue for the processors indicates overload.
	longQueueMin = 512
	// priorityPeriod is how long requests may start without an idle thread after one has waited a
	// whole timeSlice for it. Requests thus get at least a third of the time.
	priorityPeriod = timeSlice / 2
	// pollInterval is how often the requests at the front of a queue check a congested Resource.
	pollInterval = time.Millisecond
	// runningMin is the number of requests that may run even if a Resource is congested. Work that
	// needs no admission, such as replication and bulk inserts, could otherwise starve them.
	runningMin = 32

	// slowWait is the wait of its oldest request at which a queue counts as slow.
	slowWait = time.Second
	// overloadHold is how long a queue stays short after it has refused a request.
	overloadHold = 2 * time.Second

	// waiterBytes is the approximate memory of a waiting request: its stack and the buffers of its
	// connection. All waiting requests may take 1/memoryShare of the node's memory.
	waiterBytes = 32 << 10
	memoryShare = 4
	// A node allows one connection for each memoryBytesPerConnection, about twice what an idle one
	// takes, but at least connectionsMin.
	memoryBytesPerConnection = 48 << 10
	connectionsMin           = 4096
	// Connections leave 1/reservedFilesShare of the file descriptors free, but at least
	// reservedFilesMin, so that the node can still open files and connect to other nodes.
	reservedFilesShare = 10
	reservedFilesMin   = 64
	// lowUsageCountPeriod is the number of periodic checks of which one counts the descriptors,
	// while less than half of them are in use.
	lowUsageCountPeriod = 10
	// exemptConnectionsMax lets an operator connect to a node whose own files fill the reserve.
	exemptConnectionsMax = 16
	// At either limit, the excess and 1/closedShare of the connections are closed, if they have
	// been idle for idleTimeMin. Unless the reserve is low, a new connection waits for at most
	// acceptDelayMax, so that an operator can connect even if all others stay busy.
	closedShare    = 16
	idleTimeMin    = time.Second
	acceptDelayMax = time.Second
	// idleSearchInterval is the time after which a search for idle connections that has found none
	// is repeated.
	idleSearchInterval = 100 * time.Millisecond
	// closeDelay gives the goroutines of idle connections time to close them.
	closeDelay = 5 * time.Millisecond
	// memoryBytesDefault is assumed if the node's memory is unknown.
	memoryBytesDefault = 4 << 30
)
