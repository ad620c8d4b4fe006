package salvage

// Limits on the memory that salvage uses. The limits that tests need to lower are also in Options.
const (
	// windowBytes is the size of a sequential read. It is enough to saturate any disk.
	windowBytes = 4 << 20
	// overlayBytesMax limits the journal pages in memory. Beyond it, all of them are spilled to a
	// temporary file.
	overlayBytesMax = 256 << 20
	// resolverRowsMax is how many rows the versionResolver keeps track of in memory, with a
	// versionEntry of 32 bytes for each, before it spills the entries to a temporary file.
	resolverRowsMax = 4 << 20
	// refsDivisor divides Options.ResolverRowsMax to give the number of row references, of 56 bytes
	// each, that each sorter keeps in memory.
	refsDivisor = 4
	// runRefsBuffered is how many row references a sortedRun reads from the temporary file at once.
	runRefsBuffered = 1024
	// finderWindowBytes is the size of a read when rows are looked up individually. Their neighbors
	// are rarely needed.
	finderWindowBytes = 32 << 10
	// contentsMax limits the attachment contents that salvage keeps track of, at 56 bytes each.
	// That is twice as many as an import accepts in one file.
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
	// pageNumberMax is the highest plausible page number, and corresponds to a file of 8 PiB. If
	// the number in a page's header differs from the page's position in the file, the page is
	// examined as a misplaced page, but only if that number is at most pageNumberMax.
	pageNumberMax = 1 << 40
)
