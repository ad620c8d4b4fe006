package ravenseries

// SegmentBytesMax limits the size of a segment that a reader buffers. Real segments have 2 KiB.
const SegmentBytesMax = 64 << 10
