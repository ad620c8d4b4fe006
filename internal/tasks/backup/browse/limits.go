package browse

// Bounds of reading a backup, and of writing its documents.
const (
	// IDsMax is how many documents may be named at once.
	IDsMax = 1024
	// cachedFramesMax is how many frames of pages stay in memory: 64 MiB.
	cachedFramesMax = 1024
	// aheadFramesMin frames are fetched for one page, as a request costs more than 256 KiB do. While pages are read in order, twice
	// as many each time, up to aheadFramesMax.
	aheadFramesMin = 4
	aheadFramesMax = 64
	// batchBytesMax and batchDocumentsMax bound what is read at once, and what one transaction writes.
	batchBytesMax     = 4 << 20
	batchDocumentsMax = 256
	// entriesMax is how many entries of a time series one command writes.
	entriesMax = 4096
)
