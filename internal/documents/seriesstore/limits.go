package seriesstore

// These limits bound the time and the memory that one write transaction needs.
const (
	// removeSegmentsMax limits the segments that retention removes in one transaction, so that
	// other writes wait only for milliseconds. Longer work continues in the next transaction.
	removeSegmentsMax = 512
	// dropRowsBatch is how many row keys dropSegments collects in memory before it deletes their
	// segments.
	dropRowsBatch = 1024
	// rangesMergedMax is how many of a series' newest deleted ranges a new one is compared with.
	// The new range replaces the ones that it covers.
	rangesMergedMax = 16
)
