package memory

const (
	// gcLimitPercent is the garbage collector's limit, as a percentage of the memory limit. The
	// rest is for memory that the runtime does not count: mapped files, the binary, and the
	// kernel's buffers for the process.
	gcLimitPercent = 85

	// lowBytesMax caps the low-memory threshold at 2 GiB, however large the machine is.
	lowBytesMax = 2 << 30
	// recoveryReadings is the number of consecutive readings well above the threshold that end a
	// low-memory state.
	recoveryReadings = 3
	// changesMax is the number of severity changes that a Status retains.
	changesMax = 32

	// idleBytesPerSecond is the highest allocation rate at which a process counts as idle. It
	// allows for the cost of monitoring.
	idleBytesPerSecond = 4 << 20
	// scavengeBytesMin is how much must have been allocated since the last release for another
	// collection to be worthwhile.
	scavengeBytesMin = 8 << 20

	// addressWarnPercent and addressClearPercent are the levels of address space usage at which a
	// warning starts and ends.
	addressWarnPercent  = 75
	addressClearPercent = 65

	// fileBytesMax limits how much of a kernel file is read. For a process with a thousand
	// mappings, smaps has 800 KiB.
	fileBytesMax = 16 << 20
	// filesMax limits the number of mapped files that a Report lists.
	filesMax = 256
)
