package parquet

const (
	// columnsMax bounds the columns of a file. Each row costs a value in each of them, so objects that are used as dictionaries would be quadratic.
	columnsMax = 1024
	// blobBytesMax bounds an attachment in a row. A file is made in memory.
	blobBytesMax = 64 << 20
	// uploadsMax is how many files are written at once: a batch with many partitions would otherwise wait for as many round trips.
	uploadsMax = 8
)
