package replication

import "time"

const (
	// strictScanDelay keeps the link of a strict database from scanning the feed after every write
	// set of another node, none of which it has to send.
	strictScanDelay = 100 * time.Millisecond
	// strictPollInterval is how often the link of a strict database asks which local writes the log
	// has delivered. A caller that waits for other replicas waits about this long.
	strictPollInterval = 50 * time.Millisecond

	// batchBytesMax and batchItemsMax limit a batch, which the receiver applies in one transaction
	// of some tens of milliseconds.
	batchBytesMax = 2 << 20
	batchItemsMax = 2048
	// transactionBytesMax and transactionItemsMax are the hard limits up to which a batch grows, so
	// that a transaction of the source is applied atomically. Larger transactions are split.
	transactionBytesMax = 16 << 20
	transactionItemsMax = 64 << 10
	// spooledBytesMin is the size from which a batch is sent from a spool; see sessionMemory.
	spooledBytesMin = 2 * batchBytesMax
	// sendCopies is the number of copies of a document that exist at one time while it is encoded.
	sendCopies = 3
	// inFlightMax limits the unacknowledged batches. With two, one is transferred while the other
	// is applied.
	inFlightMax = 2
	// censusIDsMax limits the document IDs in one census message.
	censusIDsMax = 4096
	// probeGroupsMax is how many counter groups, of up to about 2 KiB each, one probe covers.
	probeGroupsMax = 256
	// probeSegmentsMax is how many time series segments, of thousands of entries each, one probe
	// covers.
	probeSegmentsMax = 64
	// relayDelay is how long a change of another replica is held back before it is relayed. Usually
	// that replica has sent it directly by then.
	relayDelay = time.Second
	// relayLagMax is the lag up to which LinkState.IsRelaying is set. On a healthy link, the
	// changes of other replicas wait up to twice relayDelay before they are relayed.
	relayLagMax = 4 * relayDelay
	// backoffMin and backoffMax bound the exponential backoff before a link is retried.
	backoffMin = 100 * time.Millisecond
	backoffMax = 5 * time.Second
	// handshakeWaitMax is how long incoming sessions wait for the first handshakes after the
	// database is opened.
	handshakeWaitMax = time.Second
	// epochGapMin is how many etags an epoch skips if the clock is behind the etags already used.
	// Epochs normally start at the time in microseconds, and 2^20 microseconds are about a second,
	// so the gap adds only a second to the time that the clock needs to overtake the etags. The lag
	// estimate and the throttle assume that a difference of etags at least this large contains the
	// start of an epoch, and so is not a number of changes.
	epochGapMin = 1 << 20
	// skippedEtagsMin is a lower bound on the distance from a replica's last etag to an epoch that it
	// starts on other files. As microseconds, it is less than replacing the files takes.
	skippedEtagsMin = 10_000
	// epochClockMax caps the clock value from which an epoch takes its first etag, because etags
	// sent between groups must stay below 2^52. Read as Unix microseconds, it is in the year 2103.
	epochClockMax = 1<<52 - 1<<48
	// consumerAckInterval is how often a link saves the receiver's position in its change feed
	// consumer. Each save is a write.
	consumerAckInterval = 10 * time.Second
	// contentChunkBytes is the size of the chunks in which an attachment's content is sent.
	contentChunkBytes = 256 << 10

	// mentorGrace is how long other members wait for the designated mentor before they start
	// feeding a replica themselves.
	mentorGrace = 2 * time.Second
	// mentorIdleTimeout is how long a connected mentor may send nothing before another one takes
	// over.
	mentorIdleTimeout = 30 * time.Second
	// standbyInterval is how often a source on standby asks whether it may become the mentor (see
	// mentor.go).
	standbyInterval = 200 * time.Millisecond
	// offerMax limits the documents in one offer.
	offerMax = 2048
	// skippedRowsPerItem is the number of rows that can be skipped for the cost of sending one. It
	// converts a limit on the items of a batch into a limit on the rows scanned for it.
	skippedRowsPerItem = 8

	// A node counts as busy if it serves busyRequests within busyWindow. That is 20 per second,
	// more than monitoring causes.
	busyRequests = 4
	busyWindow   = 200 * time.Millisecond
	// pacedItems is the number of items in a batch that a paced mentor sends (see Pacer). Its size
	// is limited to pacedItemBytes times that number. Infrequent batches that take a few
	// milliseconds each delay fewer client requests than many small ones, as the benchmark
	// "rookery-bench catch-up" shows.
	pacedItems     = 512
	pacedItemBytes = 2 << 10
	// A paced mentor pauses for pauseToWorkRatio times as long as it has worked, but between
	// pauseMin and pauseMax, so that few requests coincide with a batch.
	pauseToWorkRatio = 150
	pauseMin         = 10 * time.Millisecond
	pauseMax         = 500 * time.Millisecond
	// pacedWaitMax is how long a write may wait for other replicas before catch-ups go at full
	// speed.
	pacedWaitMax = time.Second

	// bulkLoadLagTarget is how far a bulk load may run ahead of the majority, measured as the time
	// that the majority needs to catch up. It covers a round trip between regions.
	bulkLoadLagTarget = 500 * time.Millisecond
	// catchUpFactor is how many changes a lagging majority must receive for each change that a bulk
	// load may write.
	catchUpFactor = 2
	// bulkLoadIdleTimeout is the idle time after which the next batch counts as the start of a new
	// bulk load, and is not throttled.
	bulkLoadIdleTimeout = 5 * time.Second
	// bulkLoadStallTimeout is how long a bulk load waits for a link that acknowledges nothing. It
	// is the time that a full batch takes at 70 kB/s.
	bulkLoadStallTimeout = 30 * time.Second

	// stagingStallTimeout is how long Set.Stage keeps an upload waiting while this node sends no
	// chunk of any blob.
	stagingStallTimeout = 15 * time.Second
	// holdGraceMin and holdGraceMax bound how long Set.Stage waits for the replicas beyond a majority.
	holdGraceMin = time.Second
	holdGraceMax = time.Minute
	// stagedLifetime is how long a staged blob waits for its document, and stagedMax is how many
	// may wait in one database. Each takes a goroutine and its size on the disk.
	stagedLifetime = 10 * time.Minute
	stagedMax      = 1024
)

// Limits of replication between groups.
const (
	// PathsMax limits the paths in one list.
	PathsMax = 256
	// peersMax limits the databases that one Link tracks. Beyond it, the least recently seen
	// database is evicted, and receives everything again when it returns.
	peersMax = 4096
	// marksPerDestinationMax bounds the change vector entries in a destination's merged high-water
	// marks. The mark of one replica has at most ten entries.
	marksPerDestinationMax = 256
	// streamsMax limits the path lists for which a destination's progress is kept.
	streamsMax = 4

	// externalIdleTimeout closes a connection without traffic. Three heartbeats are sent in that
	// time.
	externalIdleTimeout = 30 * time.Second
	// refusalLinger is how long the connection stays open for the other side to read a refusal.
	refusalLinger = 2 * time.Second
	// missingWriteWaitMax is how long an external batch waits if its change vectors name a write
	// not yet received from another replica of this group (see importer.store).
	missingWriteWaitMax = 3 * relayDelay
	// progressInterval is how often new progress is stored and shared with the other replicas.
	// Without progress, a destination's record is refreshed every recordRefreshInterval.
	progressInterval      = time.Second
	recordRefreshInterval = time.Minute

	// controlBytesMax limits every message other than a batch, externalHeaderBytesMax the header of
	// a batch, and nameBytesMax each name in a hello. refusalBytesMax is the length to which
	// sanitize truncates text from the other side, such as the reason for a refusal.
	controlBytesMax        = 2 << 20
	externalHeaderBytesMax = 1 << 10
	refusalBytesMax        = 1 << 10
	nameBytesMax           = 256
	// escapedByteSizeMax is the maximum size of one byte after JSON escaping.
	escapedByteSizeMax = 6
	// acksMax is the capacity of exchange.acks. It exceeds the number of acknowledgements that a
	// receiver can send before the sender has to read one, so that the goroutine that reads the
	// connection does not block.
	acksMax = 8
	// contentRequestsMax limits the blobs requested at once. transferredContentsMax limits the
	// received blobs that a session remembers.
	contentRequestsMax     = 4096
	transferredContentsMax = 64 << 10
	// recordsBytesMax is the approximate limit for the destination records in a batch within the
	// group.
	recordsBytesMax = 256 << 10

	// checkpointIntervalMin is how often an externalReader takes a checkpoint. It keeps up to
	// checkpointsMax, and spaces them further apart under a long delay.
	checkpointIntervalMin = 250 * time.Millisecond
	checkpointsMax        = 2048
	// transactionSpanMax exceeds the spread of the estimated write times within one transaction.
	// Delayed replication uses it to hold back a transaction as a unit.
	transactionSpanMax = 2 * time.Second
	// lookAheadRows limits the documents that are scanned to estimate the age of counters and time
	// series.
	lookAheadRows = 1024
)

// deliveryPollInterval is how often AwaitDelivery examines a link.
const deliveryPollInterval = 20 * time.Millisecond
