package verify

const (
	// ProblemsMax limits the problems that a report lists. All of them are counted.
	ProblemsMax = 100
	// SampleAboveBytes is the data file size above which a drill compares only a sample, which it
	// reads directly from the target.
	SampleAboveBytes = 10 << 30
	// DrillBytesPerSecond is the default I/O rate limit of a drill.
	DrillBytesPerSecond = 128 << 20

	// a sample divides the etags into ranges, called windows, and compares one window out of every
	// sampleFraction
	sampleFraction = 16
	windowEtagsMax = 4096    // maximum number of etags in a window
	visitRowsMax   = 2048    // rows that visitChanges reads in one transaction: about a millisecond
	visitBytesMax  = 8 << 20 // bytes of rows or decrypted pages at which visitChanges stops earlier
	// verifiedHashesMax limits the hashes of verified attachment contents that a drill remembers.
	// At the limit the drill forgets them all, and may then read some contents twice.
	verifiedHashesMax = 1 << 20
	// reserveBytes, plus a tenth of the copy's size, must remain free after a drill has written its
	// copy, because the database may be on the same disk.
	reserveBytes = 256 << 20
)
