package memory

import "time"

const (
	// gcLimitPercent is the garbage collector's limit, as a percentage of the memory limit. The
	// rest is for memory that the runtime does not count: mapped files, the binary, and the
	// kernel's buffers for the process.
	gcLimitPercent = 85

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
