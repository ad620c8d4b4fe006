package memfs

const (
	// opsKeptMax limits the list of operations that FS.Ops returns, unless the FS has the option
	// Record. When the list exceeds it, the older half is dropped.
	opsKeptMax = 1 << 16

	// sectorBytes is the unit that a disk writes atomically.
	sectorBytes = 512

	// blockBytes is the unit in which an operating system writes back cached data.
	blockBytes = 4096
)
