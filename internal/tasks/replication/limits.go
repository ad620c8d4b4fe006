package replication

import "time"

const (
	// batchBytesMax and batchItemsMax bound what the other side applies in one transaction: some tens of milliseconds.
	batchBytesMax = 2 << 20
	batchItemsMax = 2048
	// transactionBytesMax and transactionItemsMax are how far a batch goes beyond that, so that what was written in one transaction is applied in one. Longer ones arrive in parts.
	transactionBytesMax = 16 << 20
	transactionItemsMax = 64 << 10
	// underwayMax is how many batches may be on their way without an answer: the next one travels while one is applied.
	underwayMax = 2
	// censusMax is how many ids of documents a message has.
	censusMax = 4096
	// probeGroupsMax is how many counter groups, of up to about 2 KiB each, one probe covers.
	probeGroupsMax = 256
	// probeSegmentsMax is how many time series segments, of thousands of entries each, one probe covers.
	probeSegmentsMax = 64
	// relayDelay is how long a change of another copy is held back: mostly that copy has sent it itself by then.
	relayDelay = time.Second
	// relayLagMax is the lag up to which a link counts as passing such changes on. They wait up to
	// twice relayDelay on a healthy link.
	relayLagMax = 4 * relayDelay
	// retryFirst and retryLast bound the pause before a link is tried again; it doubles in between.
	retryFirst = 100 * time.Millisecond
	retryLast  = 5 * time.Second
	// handshakeWaitMax is how long incoming sessions wait for the first handshakes after the open.
	handshakeWaitMax = time.Second
	// epochGapMin is how many etags an epoch skips if the clock is behind. As microseconds it is
	// a second, so the clock can catch up. A larger difference of etags is taken for such a gap.
	epochGapMin = 1 << 20
	// epochClockMax bounds the clock's influence on etags, which stay below 2^52 between groups.
	// As microseconds, it is in the year 2103.
	epochClockMax = 1<<52 - 1<<48
	// takeEvery is how often the registry of the change feed learns how far the other side is: each time is a write.
	takeEvery = 10 * time.Second
	// contentPieceBytes is the size of the pieces in which the content of an attachment travels.
	contentPieceBytes = 256 << 10

	// mentorGrace is how long other members leave a replica that nobody feeds to its mentor.
	mentorGrace = 2 * time.Second
	// mentorSilence is how long a mentor that is connected may send nothing before another one takes over.
	mentorSilence = 30 * time.Second
	// standbyEvery is how often a source asks whether it is its turn.
	standbyEvery = 200 * time.Millisecond
	// offerMax is how many documents a mentor that takes over asks about at once.
	offerMax = 2048
	// skippedPerItem is how many rows a mentor passes over for the cost of one that it sends.
	skippedPerItem = 8

	// busyRequests within loadWindow mean that a node has clients: 20 per second, which is more than monitoring makes.
	busyRequests = 4
	loadWindow   = 200 * time.Millisecond
	// pacedItems, of pacedItemBytes on average, is the size of a batch then: rare batches of some milliseconds meet fewer requests than many small ones (rookery-bench catch-up).
	pacedItems     = 512
	pacedItemBytes = 2 << 10
	// pausePerWork is how many times as long as it has worked a mentor pauses then, between pauseMin and pauseMax: few requests meet a batch.
	pausePerWork = 150
	pauseMin     = 10 * time.Millisecond
	pauseMax     = 500 * time.Millisecond
	// pacedWaitMax is how long a write may wait for other replicas before catch-ups go at full speed.
	pacedWaitMax = time.Second

	// loadLagTarget is how far a load may run ahead of the majority, in the time that the majority
	// needs to catch up. It covers a round trip between regions.
	loadLagTarget = 500 * time.Millisecond
	// catchUpFactor is how many changes a majority that lags must receive for each one that is written.
	catchUpFactor = 2
	// loadIdleTimeout is the pause after which a batch begins a new load, and does not wait.
	loadIdleTimeout = 5 * time.Second
	// loadStallTimeout is how long a load waits for a link that acknowledges nothing. It is the time
	// that a full batch takes at 70 kB/s.
	loadStallTimeout = 30 * time.Second

	// stagingStallTimeout is how long an upload waits for staging while no piece is sent.
	stagingStallTimeout = 15 * time.Second
	// stagedLifetime is how long a staged content waits for its document, and stagedMax is how many
	// may wait in one database. Each takes a goroutine and its size on the disk.
	stagedLifetime = 10 * time.Minute
	stagedMax      = 1024
)

// Between groups.
const (
	// PathsMax is how many paths a list may have.
	PathsMax = 256
	// peersMax is how many databases a link remembers. Beyond that, the one that has been away longest gets everything again when it returns.
	peersMax = 4096
	// marksPerDestinationMax bounds the entries of a destination's high-water marks. A replica has at most ten.
	marksPerDestinationMax = 128
	// streamsMax is for how many lists of paths a destination's progress is kept.
	streamsMax = 4

	// externalSilence ends a connection on which nothing moves. There are three signs of life in that time.
	externalSilence = 30 * time.Second
	// refusalLinger is how long the other side has to read why it is refused.
	refusalLinger = 2 * time.Second
	// aheadPatience is how long a batch waits for a write of another replica that it contains.
	aheadPatience = 3 * relayDelay
	// progressEvery is how often progress is stored and told to the other replicas, if there is any; seenEvery, if there is none.
	progressEvery = time.Second
	seenEvery     = time.Minute

	// controlBytesMax bounds each message but a batch, foreignHeaderBytesMax the header of that, refusalBytesMax what is kept of a refusal, and nameBytesMax each name in a hello.
	controlBytesMax       = 2 << 20
	foreignHeaderBytesMax = 1 << 10
	refusalBytesMax       = 1 << 10
	nameBytesMax          = 256
	// escapedBytes is how many bytes one may take in JSON.
	escapedBytes = 6
	// answersMax is more than a receiver says before the sender has to listen.
	answersMax = 8
	// wantedMax is how many contents are asked for at once, and provenMax how many a session remembers to have got.
	wantedMax = 4096
	provenMax = 64 << 10
	// recordsBytesMax is about how much a batch within the group tells of destinations.
	recordsBytesMax = 256 << 10

	// momentsEvery is how often a sender notes how far it is. It keeps momentsMax such moments, which are further apart under a long delay.
	momentsEvery = 250 * time.Millisecond
	momentsMax   = 2048
	// commandSpan is more than lies between the times of rows of one transaction, as a delay sees them.
	commandSpan = 2 * time.Second
	// lookAheadRows is how many documents are looked at to tell the age of counters and time series.
	lookAheadRows = 1024
)
