package doctor

import "time"

const (
	// evidenceBytesMax limits the total size of the files that are read from a package.
	evidenceBytesMax = 256 << 20
	// sampleGapMax is the longest time without samples across which a condition counts as lasting.
	sampleGapMax = 2 * time.Minute
	// crashLoopStarts is the number of unclean starts in alert.CrashWindow that make a CrashLoop.
	crashLoopStarts = 3
)
