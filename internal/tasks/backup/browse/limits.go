package browse

// Limits for reading a backup and writing its documents.
const (
	// IDsMax limits the number of document IDs in one request.
	IDsMax = 1024
	// cachedFramesMax limits the frames of pages that are cached in memory to 64 MiB.
	cachedFramesMax = 1024
	// At least readAheadFramesMin frames (256 KiB) are fetched to read one page, because the
	// overhead of a request exceeds the time that it takes to transfer them. While pages are read
	// sequentially, the count doubles with each request, up to readAheadFramesMax.
	readAheadFramesMin = 4
	readAheadFramesMax = 64
	// batchBytesMax and batchDocumentsMax limit how much is read at once and written in one
	// transaction.
	batchBytesMax     = 4 << 20
	batchDocumentsMax = 256
	// entriesMax limits the time series entries that one command writes.
	entriesMax = 4096
)
