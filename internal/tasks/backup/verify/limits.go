package verify

const (
	// ProblemsMax is how many problems a report lists. It counts all.
	ProblemsMax = 100
	// SampleAboveBytes is the size of a data file above which a drill compares a sample, read straight from the target.
	SampleAboveBytes = 10 << 30
	// DrillBytesPerSecond is the default pace of a drill.
	DrillBytesPerSecond = 128 << 20

	samplePart   = 16        // a sample is one of so many windows of etags
	windowEtags  = 4096      // the longest window
	visitRows    = 2048      // are read in one visit to a database: about a millisecond
	visitBytes   = 8 << 20   // of rows or of decrypted pages end a visit earlier
	contentsMax  = 1 << 20   // hashes of attachments that are remembered as verified; beyond that some are read twice
	reserveBytes = 256 << 20 // and a tenth of the copy's size stay free, as the database may be on the same disk
)
