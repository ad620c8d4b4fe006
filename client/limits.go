package client

import "time"

const (
	// requestsPerSessionMax is how many requests a session may make unless Config says otherwise. More are nearly always a
	// load inside a loop, which LoadMany or Include would do with one.
	requestsPerSessionMax = 30

	// answerBytesMax bounds an answer that is read whole. The server takes bodies up to 512 MiB; what is larger must be streamed.
	answerBytesMax = 1 << 30

	// errorBytesMax bounds how much of an error's body is read.
	errorBytesMax = 1 << 20

	// cacheBytesDefault is the size of the response cache: room for thousands of documents, small on a small machine.
	cacheBytesDefault = 32 << 20

	// idsInURLBytesMax is the sum of the lengths of ids that still go into a URL; longer lists are posted. Servers and proxies
	// refuse URLs of 8 KiB, and ids may grow threefold by escaping.
	idsInURLBytesMax = 1024

	// idBytesMax is the longest id that servers take.
	idBytesMax = 512

	// lazyCountMax is how many requests servers take in one multi_get.
	lazyCountMax = 1024

	// topologyTimeout bounds the request for the topology to one node.
	topologyTimeout = 15 * time.Second

	// A failed node is asked for its health after healthCheckFirst, then with twice the pause each time up to
	// healthCheckLast: soon enough that a restart is hardly noticed, rarely enough for a node that stays away.
	healthCheckFirst   = 100 * time.Millisecond
	healthCheckLast    = 5 * time.Second
	healthCheckTimeout = 5 * time.Second

	// failoverTimeoutDefault keeps the pause after the loss of a host below a second. A false alarm costs one retry.
	failoverTimeoutDefault = 600 * time.Millisecond

	// retryWindow is how long a write may be sent again under its ID: half of the time for which servers keep its receipt.
	retryWindow = 30 * time.Minute

	// FastestNode times speedTestRounds health checks of each member, for speedTestMax at most, and does so again after speedTestEvery.
	speedTestRounds = 3
	speedTestMax    = 2 * time.Second
	speedTestEvery  = time.Minute

	// snapshotSeconds is how long the server keeps the state of a SnapshotSession: the most that it does.
	snapshotSeconds = "30"

	// A transaction that met another one is tried transactAttemptsMax times. The pause before the second is up to twice
	// transactPauseFirst, and doubles up to transactPauseLast: all of it about three seconds.
	transactAttemptsMax = 20
	transactPauseFirst  = time.Millisecond
	transactPauseLast   = 300 * time.Millisecond

	// returnTimeout bounds how long Close tries to give unused ids back. They are numbers only: losing them does no harm.
	returnTimeout = 5 * time.Second

	// A loop over changes that lost its connection makes the next after reconnectFirst, then with twice the pause each time up to
	// reconnectLast. Servers ping every five seconds: where nothing came for silenceMax there is nobody any more.
	reconnectFirst = 50 * time.Millisecond
	reconnectLast  = 5 * time.Second
	silenceMax     = 20 * time.Second

	// socketMessageBytesMax limits one WebSocket message. Servers batch changes only briefly, and
	// disconnect a client that has 8 MiB pending.
	socketMessageBytesMax = 64 << 20

	// The state of an operation is asked for after operationAskFirst, then with twice the pause each time up to operationAskLast.
	operationAskFirst = 10 * time.Millisecond
	operationAskLast  = time.Second

	// insertBufferBytes is how much a bulk insert gathers before it sends: enough that a write costs little for each document.
	insertBufferBytes = 64 << 10

	// A login may take loginTimeout, which outlasts the delay of a refusal. A renewal holds up its request for renewTimeout at most, and is tried again
	// after renewPause: the old token has ten minutes left.
	loginTimeout = 15 * time.Second
	renewTimeout = 2 * time.Second
	renewPause   = 10 * time.Second

	// loginAttemptsMax is the requests of one login: for the node's key, on a closed connection, with an outdated key, and the one that succeeds.
	loginAttemptsMax = 4
	// tokenAttemptsMax is how often a request is sent: with an expired token, with one whose key has just been replaced, and with a valid one.
	tokenAttemptsMax = 3

	// A lock is the compare-exchange value of its name behind lockPrefix. Its default lease outlasts an election and a failover many times. Waiters look ten times in a
	// lease, and at least once in lockPollMax.
	lockPrefix       = "locks/"
	lockLeaseDefault = 15 * time.Second
	lockLeaseMin     = 100 * time.Millisecond
	lockPollMax      = 500 * time.Millisecond

	// A worker without a connection asks all nodes, then pauses for a tenth of the time that it has been searching, within these bounds: a failover takes less
	// than a second, and an outage must not be flooded.
	workerPauseMin = 25 * time.Millisecond
	workerPauseMax = 2 * time.Second
	// workerConnectTimeout bounds how long one node may hold a worker that does not wait for another one.
	workerConnectTimeout = 15 * time.Second
	// Servers send a heartbeat each second. After heartbeatLate without one, the node is probed.
	heartbeatLate = 1250 * time.Millisecond
	// silentSkip is how long a worker does not try a node that was silent: other nodes name it as the owner until they notice too.
	silentSkip = 2 * time.Second
	// ghostMax is how long a server may take to notice that a worker's last connection is gone, and refuse its next one as in use.
	ghostMax = 10 * time.Second
	// lastAckTimeout is how long a worker whose context has ended tries to acknowledge the batch that it has handled.
	lastAckTimeout = 5 * time.Second
	// closingWait is how long a worker whose acknowledgement was refused waits for the last line of the stream, which says why.
	closingWait = 200 * time.Millisecond

	// A worker reads into buffers that its items keep. They grow from chunkBytesMin to chunkBytesMax, so an idle worker needs little memory.
	chunkBytesMin = 4 << 10
	chunkBytesMax = 256 << 10
	// decodeCountMin is how many items are worth a goroutine.
	decodeCountMin = 64
	// failureBytesMax is how much of the error of a failed item is sent.
	failureBytesMax = 4 << 10
	// subscriptionsPerPage is how many List asks for at a time.
	subscriptionsPerPage = 1024

	// idleConnsPerNode is how many connections to one node are kept open for later requests.
	idleConnsPerNode = 64
)
