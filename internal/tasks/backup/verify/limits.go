package verify

const (
	// ProblemsMax limits the problems that a report lists. All of them are counted.
	ProblemsMax = 100
	// SampleAboveBytes is the data file size above which a drill compares only a sample, which it
	// reads directly from the target.
	SampleAboveBytes = 10 << 30
	// DrillBytesPerSecond is the default I/O rate limit of a drill.
	DrillBytesPerSecond = 128 << 20

	sampleFraction = 16      // a sample compares one out of every sampleFraction consecutive windows of etags
	windowEtagsMax = 4096    // size of the largest window
	visitRowsMax   = 2048    // rows that visitChanges reads in one transaction: about a millisecond
	visitBytesMax  = 8 << 20 // bytes of rows or decrypted pages at which visitChanges stops earlier
	// attachment hashes remembered as verified; beyond this, some contents are read twice
	verifiedHashesMax = 1 << 20
	// reserveBytes, plus a tenth of the copy's size, must remain free after a drill has written its
	// copy, because the database may be on the same disk.
	reserveBytes = 256 << 20
)
