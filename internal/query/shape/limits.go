package shape

import "time"

const (
	// ShapesMax is the number of shapes in a Table. A shape takes about 2 KiB, and at most 7 KiB.
	ShapesMax = 1000
	// SlowQueriesMax is the number of entries in the slow-query log of a Table.
	SlowQueriesMax = 256
	// TextBytesMax limits the text of a shape and the name of its index. Longer ones are truncated.
	TextBytesMax = 1024
	// foldCount is the number of shapes that a full Table folds at once, to amortize the sorting.
	foldCount = ShapesMax / 10
	// textsMax is the number of hashes of query texts for which a Table remembers the shape.
	textsMax = 4096

	// findingLifetime is how long marks and advice are listed after their last cause. It is long
	// enough for an operator to see the effects of a nightly job.
	findingLifetime = 24 * time.Hour
	// A median is compared with the earlier one when it covers at least windowMin and
	// windowCallsMin. Medians below slowerMedianMin double through noise alone, and are not marked.
	windowMin       = time.Minute
	windowCallsMin  = 20
	slowerMedianMin = time.Millisecond

	// A query gets advice if it exceeds one of these thresholds.
	scannedPerResultMax = 100
	skippedMax          = 10_000
	staleWaitMax        = 10 * time.Millisecond
)
