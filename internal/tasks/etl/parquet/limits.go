package parquet

const (
	// columnsMax limits the columns of a file. Every row has a value or a null in every column, so
	// if each row brought new property names, the file would grow quadratically.
	columnsMax = 1024
	// blobBytesMax limits the size of an attachment in a row, because files are built in memory.
	blobBytesMax = 64 << 20
	// largeRowBytes is the size of a row from which its file has no statistics in page headers.
	largeRowBytes = 1 << 20
	// uploadsMax is the number of files that are uploaded concurrently. Without concurrency, a
	// batch would wait for one round trip per partition.
	uploadsMax = 8
)
