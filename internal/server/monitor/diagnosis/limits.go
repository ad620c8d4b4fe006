package diagnosis

import "time"

const (
	// pollInterval is how often the loops read the latest metrics.
	pollInterval = time.Second

	// ringSlots makes the ring file 8 MiB large.
	ringSlots = 16384
	// recordBytesMax limits a record, so that the ring holds at least seven. A larger record is saved
	// without the series of the databases.
	recordBytesMax = 1 << 20
	// saveInterval is the time between two records while nothing happens.
	saveInterval = time.Minute
	// earlySavesMax limits the additional records in one saveInterval, so that a flood of alerts does
	// not overwrite the ring.
	earlySavesMax = 12
	// closeTimeout is how long a stopping server waits for the last record.
	closeTimeout = 2 * time.Second
	// crashesNotedMax is the number of crashes that the note of unclean_starts_total describes.
	crashesNotedMax = 3

	// ProfileDefault is the default duration of a CPU profile.
	ProfileDefault = 2 * time.Second
	// ProfileMax is the longest duration of a CPU profile.
	ProfileMax = time.Minute
	// segmentMin and segmentMax bound the time for which the runtime's profiler is held at once.
	segmentMin = 250 * time.Millisecond
	segmentMax = 2 * time.Second
	// profilerWaitMax is how long a profile waits while other code in the process holds the profiler.
	profilerWaitMax = ProfileMax + 5*time.Second
	// consumersMax is the number of consumers that a CPUReport lists. The rest is summed.
	consumersMax = 100
	// nameRunesMax limits the name of a consumer in a note.
	nameRunesMax = 160
	// After the CPU load has exceeded highLoadRatio for highLoadHold, the node profiles itself for
	// highLoadProfile, once in each highLoadInterval.
	highLoadRatio    = 0.8
	highLoadHold     = 3 * time.Second
	highLoadProfile  = time.Second
	highLoadInterval = 30 * time.Second

	// heapInterval is how often the heap is compared with a baseline.
	heapInterval = time.Minute
	// baselineInterval is the time between heap baselines. The older of the last two is used.
	baselineInterval = 20 * time.Minute
	// heapGrowthBytesMin is the smallest growth that is noted. The runtime samples one allocation in
	// 512 KiB, so smaller figures are noise.
	heapGrowthBytesMin = 4 << 20

	// PartBytesMax limits one file of a debug package.
	PartBytesMax = 64 << 20
	// partTimeout is how long a part may take, and how long another node may take to send its first.
	partTimeout = 5 * time.Second
	// peerSilenceMax is how long another node may take to send each further part.
	peerSilenceMax = partTimeout + 2*time.Second
	// partsRunningMax limits the parts of a package that are read at once. After as many timeouts,
	// the remaining parts are skipped.
	partsRunningMax = 128
	// partSlotsMax limits the parts of all packages that have run for less than partSlotTimeMax, so
	// that concurrent packages leave processor time for other requests.
	partSlotsMax    = 4
	partSlotTimeMax = 50 * time.Millisecond
	// packagedRecordBytesMax limits the records of the ring file in a debug package.
	packagedRecordBytesMax = 512 << 10
)

// holdersMax keeps a BudgetReport readable.
const holdersMax = 50
