package salvage

// Limits on the memory that salvage uses. The limits that tests need to lower are also in Options.
const (
	// windowBytes is the size of a sequential read. It is enough to saturate any disk.
	windowBytes = 4 << 20
	// overlayBytesMax limits the journal pages in memory. Beyond it, all of them are spilled to a
	// temporary file.
	overlayBytesMax = 256 << 20
	// resolverRowsMax is how many rows, of 32 bytes each, the versionResolver keeps in memory
	// before it spills them to a temporary file.
	resolverRowsMax = 4 << 20
	// refsDivisor divides Options.ResolverRowsMax to give the number of row references, of 56 bytes
	// each, that each sorter keeps in memory.
	refsDivisor = 4
	// runRefsBuffered is how many row references are read from a sorted run at once.
	runRefsBuffered = 1024
	// finderWindowBytes is the size of a read when rows are looked up individually. Their neighbors
	// are rarely needed.
	finderWindowBytes = 32 << 10
	// contentsMax limits the attachment contents that are indexed, at 56 bytes each. That is twice
	// as many as an import accepts in one file.
	contentsMax = 2 << 20
	// orphansMax is how many extension rows of a missing document are examined to find its ID.
	orphansMax = 1000
	// reusedBufferBytesMax is the largest buffer for overflow values that is reused, so that a 500
	// MB value does not pin its memory.
	reusedBufferBytesMax = 16 << 20
	// dumpBlockBytes is the size of the blocks passed to a compressor. Each outputPart has at most
	// four of them.
	dumpBlockBytes = 256 << 10
	// fileBlockBytes is the size of a write to an output file.
	fileBlockBytes = 64 << 10
	// damagesMax limits each list of damage in the report. Further entries are only counted.
	damagesMax = 100_000
	// pageNumberMax applies to a page whose header has another number than its position in the
	// file. It is the highest such number with which the page is still examined, and corresponds to
	// a file of 8 PiB.
	pageNumberMax = 1 << 40
)
