package journal

// Limits of records and files.
const (
	// StateBytesMax is the space for Header.State in a record header.
	StateBytesMax = 128
	// PayloadBytesMax limits the uncompressed size of one transaction's changes. Larger payloads
	// would run into the limits of S2's block format and of a single file write.
	PayloadBytesMax = 1 << 30
	// SparesMax is the number of retired files kept for reuse. Files are retired after a sync of
	// the data file, and with typical sizes, this many files hold the records that are written
	// between two such syncs. With fewer, files would be deleted only to be created again; more
	// would only waste disk space.
	SparesMax = 8
	// bufferKeepBytesMax limits the size of the encoding buffer that is kept between appends, so
	// that one huge transaction does not hold on to memory forever.
	bufferKeepBytesMax = 16 << 20
	// fillBytes is the size of each write when a new file is filled with zeros. It is large enough
	// to be fast, and small enough not to delay a concurrent commit for long.
	fillBytes = 256 << 10
)
