package page

// Limits of page runs.
const (
	// RunPagesMax is the length of the longest run. A bitmap page describes PayloadBytes*8 pages,
	// including itself, and no run may cross a bitmap page, so a longer run could not be placed in
	// the file.
	RunPagesMax = PayloadBytes*8 - 1
	// OverflowBytesMax is the size of the largest value that an overflow run can hold, about 508
	// MiB.
	OverflowBytesMax = RunPagesMax*SizeBytes - HeaderBytes
)
