package spool

const (
	// memoryBytesMin is the size up to which data always stays in memory, because a file would cost more.
	memoryBytesMin = 256 << 10
	// workingBytesMax is enough memory to collect memoryBytesMin in slices that grow.
	workingBytesMax = 3 * memoryBytesMin
	// chunkBytes is the size of the writes to a file.
	chunkBytes = 32 << 10
	// runBytesMax limits the records that a Sorter sorts in memory.
	runBytesMax = 4 << 20
	// retainedBytesMax limits the records that a Sorter keeps in memory while they are read, which
	// may happen at the pace of a client.
	retainedBytesMax = 1 << 20
	// mergeBufferBytes is the size of the read buffer for each run.
	mergeBufferBytes = 4 << 10
	// surplusRecordsMin is the least number of records that a Sorter with a limit drops at a time.
	surplusRecordsMin = 8192
)
