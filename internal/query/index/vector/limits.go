package vector

const (
	// membersMax is the size above which an insert splits a partition. At 768 dimensions, the codes
	// of that many vectors fill two pages.
	membersMax = 128
	// membersMin is the size below which a partition that has lost members is dissolved.
	membersMin = 12
	// splitRounds is the number of iterations of 2-means in a split.
	splitRounds = 4
	// neighborsMax is the number of partitions from which a new partition takes members.
	neighborsMax = 32
	// outlierDivisor selects the part of a split partition's members that may move to any other
	// partition. These are the members that are farthest from their new centroid.
	outlierDivisor = 3
	// centroidChecksMax limits the exact comparisons that select one partition. Only centroids that
	// are nearly equal need more.
	centroidChecksMax = 64
	// centroidBatchMax is the number of centroids that are looked up together.
	centroidBatchMax = 8

	// dirtyBytesMax limits the changed partitions that a Writer holds in memory.
	dirtyBytesMax = 8 << 20
	// pieceBytesMax is the size of the pieces of a stored vector. Five of them fill a leaf, whereas a
	// whole vector of 3 KiB would occupy an overflow page of 8 KiB.
	pieceBytesMax = 1600

	// exactRowsMax is the number of rows up to which a search is always exact.
	exactRowsMax = 256
)
