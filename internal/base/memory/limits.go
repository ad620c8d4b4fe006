package memory

import "time"

const (
	// gcLimitPercent is the garbage collector's limit, as a percentage of the memory limit. The
	// rest is for memory that the runtime does not count: mapped files, the binary, and the
	// kernel's buffers for the process.
	gcLimitPercent = 85
	// The heap can exceed that limit by about two of the largest documents before a collection ends.
	// A small node therefore leaves a quarter of its memory, up to overshootBytesMax.
	overshootBytesMax = 512 << 20

	// lowBytesMax caps the low-memory threshold at 2 GiB, however large the machine is.
	lowBytesMax = 2 << 30
	// recoveryReadings is the number of consecutive readings, each at least 1.5 times the threshold
	// of the current severity, after which a PressureMonitor lowers the severity.
	recoveryReadings = 3
	// changesMax is the number of severity changes that a Status retains.
	changesMax = 32

	// idleBytesPerSecond is the highest allocation rate at which a process counts as idle. It
	// allows for the cost of monitoring.
	idleBytesPerSecond = 4 << 20
	// scavengeBytesMin is how much the process must have allocated since it last returned memory to
	// the operating system, before a Scavenger decides to return memory again. Returning memory
	// costs a garbage collection, which is not worthwhile for less.
	scavengeBytesMin = 8 << 20
	// peakDivisor sets the smallest peak after which memory is released early, as a quarter of the
	// live heap. A collection takes time in proportion to that heap, and monitoring many databases
	// causes small peaks several times a minute.
	peakDivisor = 4
	// idleScavengeInterval is the shortest time between two releases of a process that stays idle. It
	// is just below the two minutes after which the Go runtime forces a collection anyway.
	idleScavengeInterval = 115 * time.Second

	// addressWarnPercent and addressClearPercent are the levels of address space usage at which a
	// warning starts and ends.
	addressWarnPercent  = 75
	addressClearPercent = 65

	// fileBytesMax limits how much is read of a file in /proc or in a cgroup directory. For a
	// process with a thousand mappings, /proc/self/smaps has 800 KiB.
	fileBytesMax = 16 << 20
	// filesMax limits the number of mapped files that a Report lists.
	filesMax = 256
)

// The division of a node's memory. The rest is for the program, connections and garbage.
const (
	// workPercent is for all requests and jobs, and accountPercent for one that runs nearly alone.
	workPercent    = 40
	accountPercent = 64
	// ceilingPercent is for all requests and jobs while they would otherwise wait for each other.
	ceilingPercent = 54
	// Each of these parts takes 1/share.
	reserveShare  = 16
	transferShare = 16
	deliveryShare = 16
	cacheShare    = 16
	storageShare  = 6
	// limitBytesMax32 is the most that a 32-bit program divides, because of its address space.
	limitBytesMax32 = 2 << 30

	// smallAccountBytes is the size up to which an account uses the reserve, and never queues behind
	// larger accounts.
	smallAccountBytes = 1 << 20
	// freeBytes is the part of a Reservation that is not counted, and the smallest step in which it grows.
	freeBytes = 64 << 10

	// collectBytesMin is the smallest growth that starts a garbage collection at the limit; see CollectBefore.
	collectBytesMin = 16 << 20
	// One of overshootCheckBytesMin does so once the process exceeds that limit by 1/overshootShare.
	overshootCheckBytesMin = 1 << 20
	overshootShare         = 16
	// offHeapStepBytes is the smallest change of the collector's limit, because each stops the world.
	offHeapStepBytes = 8 << 20

	// Reservations may use 1/marginShare of the memory between the collector's limit and the node's.
	marginShare = 4
	// retrySlackShare is the part of the largest reservations of jobs that needs no headroom.
	retrySlackShare = 6
	// reclaimPauseMin and reclaimPauseMax bound the pauses in which the node flushes and releases its buffers.
	reclaimPauseMin = 125 * time.Millisecond
	reclaimPauseMax = time.Second

	// requestWaitMax limits one wait of a request.
	requestWaitMax = 30 * time.Second
	// overtakeAfter is how long an account leaves free memory to a larger one that came first.
	overtakeAfter = 2 * time.Second
	// overdrawAfter is how long replication waits before it takes memory that the pool does not have.
	overdrawAfter = 10 * time.Second
)
