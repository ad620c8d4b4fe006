package playground

import "time"

// The limits that have no setting.
const (
	// burstSeconds is how many seconds' worth of requests a client may send at once, as the Studio
	// does when it opens a view.
	burstSeconds = 5
	// clientsMax limits the addresses that are tracked at a time, about 100 bytes each.
	clientsMax = 1 << 16

	// These limit what one address, and all addresses together, may have open. A browser tab with
	// the Studio uses up to six connections and three WebSockets.
	connectionsPerClientMax = 64
	connectionsMax          = 1024
	requestsPerClientMax    = 32
	requestsMax             = 256
	socketsPerClientMax     = 16
	socketsMax              = 256

	// readTimeout limits the time to receive a request, and to wait for the next one.
	readTimeout = 30 * time.Second
	// headerBytesMax limits the URL and the headers, which could otherwise replace a large body.
	headerBytesMax = 64 << 10
	// importExpansionMax is how many times larger than the largest body an imported file may be
	// after decompression. An export of the sample database fits.
	importExpansionMax = 8
	// zstdWindowMax limits the memory to decompress such a file. Only "zstd --ultra" and "--long"
	// use larger windows.
	zstdWindowMax = 8 << 20

	// indexesMax limits the indexes of a database. Each has a goroutine and open files.
	indexesMax = 32
	// commandBytesMax limits the total size of the visitors' cluster commands between two resets.
	// Their data is stored outside the directories of the databases, and partly in memory.
	commandBytesMax = 16 << 20
	// JournalBytesMax is the size of a database's largest journal file. Files of the default size
	// would take most of the quota.
	JournalBytesMax = 1 << 20
	// PlannedBytesMax limits the output of the patches of one transaction. A short script could
	// otherwise fill the memory before the quota refuses the write.
	PlannedBytesMax = 16 << 20

	// proposalTimeout limits a cluster command, which a visitor cannot cancel.
	proposalTimeout = 15 * time.Second
	// interruptDelay is how long a canceled request may take to end before it is disconnected.
	interruptDelay = 2 * time.Second
	// resetRetryInterval is the time between a failed reset and the next attempt.
	resetRetryInterval = 5 * time.Second
)
