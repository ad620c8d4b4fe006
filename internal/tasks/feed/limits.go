package feed

import "time"

// Limits of a position. Exceeding them causes duplicates after the task moves, but never a missed
// document.
const (
	// PositionBytesMax limits the size of an encoded position, which is written to the Raft log
	// with the rest of a task's progress.
	PositionBytesMax = 48 << 10
	// positionBytesMin is the smallest effective value of Source.PositionBytes.
	positionBytesMin = 512
	// listedMax limits the list of handled versions that no cut covers. listedWithoutPeersMax
	// applies instead while no other replica is live. A new cut cannot be used until another
	// replica has its writes, so the list would then only grow.
	listedMax             = 32 << 10
	listedWithoutPeersMax = 1 << 10
	// entriesMax limits the total number of change vector entries in a position, and thereby the
	// memory needed to decode it.
	entriesMax = 256 << 10
	// cutsMax limits the cuts in a position. Usually a new cut contains the previous one and
	// replaces it.
	cutsMax = 8
	// stragglersMax limits the pending rows with old vectors that a cut lists as exceptions. It
	// applies separately to open rows and to unread rows. Further stragglers lower the cut.
	stragglersMax = 256
	// stragglerGap is the number of etags by which a row may lower a cut. A row that would lower it
	// further is a straggler, and is listed as an exception instead.
	stragglerGap = 1024
	// conflictVersionsMax limits the conflicting versions that a scan examines. If there are more,
	// the scan produces no cut.
	conflictVersionsMax = 8192
	// strayAfter is the age at which a listed version is marked stray if the replica's known vector
	// still does not contain it, because its writer is lost or it was imported. It is removed after
	// twice that time.
	strayAfter = 30 * time.Second
	// relayDelay is the time after which a replica can expect its known vector to contain the
	// writes that other replicas relayed to it: twice the replication delay, plus a margin.
	relayDelay = 3 * time.Second
	// replicationWaitMax limits how long Cursor.AwaitReplication waits for a replica that is
	// connected but unresponsive.
	replicationWaitMax = time.Second
	// replicationWaitAllMax limits the additional wait of Cursor.AwaitReplication for the remaining
	// live replicas. That wait ensures that whichever replica becomes the next owner has the closed
	// rows.
	replicationWaitAllMax = 250 * time.Millisecond
	// catchUpIdleTimeout is how long a new owner waits for missing handled versions while none
	// arrive. catchUpWaitMax limits the total wait.
	catchUpIdleTimeout = 100 * time.Millisecond
	catchUpWaitMax     = 2 * time.Second
	// handledIdleTimeout and handledWaitMax are the corresponding limits for AwaitHandled. A
	// replica that has just come back may need seconds to detect that its connections are dead.
	handledIdleTimeout = 15 * time.Second
	handledWaitMax     = time.Minute
)

const (
	// scanRowsMax limits the rows skipped in one snapshot, which takes a few milliseconds.
	scanRowsMax = 16 << 10
	// scannerBytesMax is the size of the documents after which Scanner.Scan stops, because its
	// caller evaluates them while others wait.
	scannerBytesMax = 1 << 20
	// lagRowsMax is the number of pending rows that MeasureLag reads. It only counts the later
	// rows, up to about lagDocumentsMax for each collection.
	lagRowsMax      = 1024
	lagDocumentsMax = 1_000_000
	// followInterval is the pause between two passes of a Follower. A new owner has to skip the
	// rows handled during that time.
	followInterval = time.Second
	// bookmarkRows is the number of handled rows after which a bookmark is written.
	bookmarkRows = 1024
	// mergeRowsMax limits the steps that are buffered per collection when a source has several.
	mergeRowsMax = 256
	// peekRowsMax is the number of unrelated rows that Await skips before it leaves the work to
	// Read.
	peekRowsMax = 256
	// replicasMax limits the replicas that a parser caches, and the entries that mergeInPlace and a
	// limiter add to a merged vector.
	replicasMax = 64
)
