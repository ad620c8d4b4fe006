package runs

import "github.com/rookerydb/rookery/internal/storage/page"

const (
	// SegmentBytes is the size of a full segment, which fills two pages. A merge holds one segment
	// of each input in memory. Only a segment with a single record can be larger.
	SegmentBytes = 2*page.SizeBytes - page.HeaderBytes
	// fanInMin is the smallest number of inputs with which a merge reduces the number of runs.
	fanInMin = 2
	// memoryShareMax is the share of a transaction's memory at which a step of a merge ends.
	memoryShareMax = 0.5
)
