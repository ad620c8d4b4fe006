package unique

const (
	// KeysMax limits the keys of one document in one index. Arrays in several fields multiply, so a
	// small document could otherwise have millions.
	KeysMax = 1024

	// An Update ends once it has reached one of these limits, so that other writes wait only
	// milliseconds, and the transaction has memory left for them.
	updateEntriesMax     = 2048
	updateBytesMax       = 8 << 20 // of documents read
	updateMemoryShareMax = 0.25    // see storage.WriteTx.MemoryShare and PinnedShare

	// A chunk is read before its entries are written, because a write invalidates cursors.
	chunkEntriesMax = 64
	chunkBytesMax   = 1 << 20

	// A step of a build takes more entries than an Update, because they are on few pages.
	buildEntriesMax = 8192
	buildBytesMax   = 512 << 10

	// These limits keep a Report small enough for an error response.
	reportDuplicatesMax = 100
	reportIDsMax        = 10
	reportValueBytesMax = 256
)
