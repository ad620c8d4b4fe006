package client

import "time"

const (
	// maxRequestsDefault is the default for Config.MaxRequests. A session that needs more is nearly
	// always loading documents in a loop, which LoadMany or Include would do in one request.
	maxRequestsDefault = 30

	// responseBytesMax limits a response that is read into memory; larger results must be streamed.
	// It is twice the largest request body that the server accepts, 512 MiB.
	responseBytesMax = 1 << 30

	// errorBytesMax limits how much of an error response is read.
	errorBytesMax = 1 << 20

	// cacheBytesDefault is the default size of the response cache. It holds thousands of documents,
	// and is modest even on a small machine.
	cacheBytesDefault = 32 << 20

	// idsInURLBytesMax limits the total length of the IDs that are sent in a URL; longer lists are
	// sent in a POST body. Servers and proxies reject URLs of 8 KiB, and escaping can triple the
	// length of an ID.
	idsInURLBytesMax = 1024

	// idBytesMax is the length of the longest ID that the server accepts.
	idBytesMax = 512

	// lazyRequestsMax is the number of requests that the server accepts in one multi_get.
	lazyRequestsMax = 1024

	// topologyTimeout limits the duration of a topology request to one node.
	topologyTimeout = 15 * time.Second

	// The health of a failed node is first checked after healthCheckDelayMin. The delay then
	// doubles up to healthCheckDelayMax, so that a restart is noticed quickly but a node that stays
	// down is not flooded.
	healthCheckDelayMin = 100 * time.Millisecond
	healthCheckDelayMax = 5 * time.Second
	healthCheckTimeout  = 5 * time.Second

	// failoverTimeoutDefault keeps the interruption after the loss of a host under one second. A
	// false alarm costs one retry.
	failoverTimeoutDefault = 600 * time.Millisecond

	// retryWindow is how long a write may be retried with the same write ID. It is half the time
	// for which the server keeps the write's receipt.
	retryWindow = 30 * time.Minute

	// snapshotSeconds is how long the server holds the snapshot of a SnapshotSession. It is the
	// server's maximum.
	snapshotSeconds = "30"

	// Transact makes up to transactAttemptsMax attempts when transactions conflict. The random
	// backoff before the second attempt is at most twice transactBackoffMin, and that bound doubles
	// up to transactBackoffMax. The backoffs total less than four seconds.
	transactAttemptsMax = 20
	transactBackoffMin  = time.Millisecond
	transactBackoffMax  = 300 * time.Millisecond

	// releaseRangesTimeout limits how long Close tries to return unused HiLo ranges. Losing them
	// only leaves gaps in the IDs.
	releaseRangesTimeout = 5 * time.Second

	// Changes reconnects after reconnectDelayMin, doubling the delay up to reconnectDelayMax.
	reconnectDelayMin = 50 * time.Millisecond
	reconnectDelayMax = 5 * time.Second

	// silenceMax is how long a node may be silent before the client abandons a stream, or a request
	// that cannot fail over.
	silenceMax = 20 * time.Second

	// The state of an operation is polled after operationPollMin, and the interval then doubles up
	// to operationPollMax.
	operationPollMin = 10 * time.Millisecond
	operationPollMax = time.Second

	// insertBufferBytes is the size of a bulk insert's write buffer. It is large enough to amortize
	// the cost of a write over many documents.
	insertBufferBytes = 64 << 10

	// tokenAttemptsMax limits how many times a request is sent if its token is rejected. The worst
	// case is once with an expired token, once with a token whose key has just been replaced, and
	// once with a valid token.
	tokenAttemptsMax = 3

	// A lock is stored as the compare-exchange value whose key is lockPrefix plus the name of the
	// lock. The default lease is many times longer than an election and a failover. Waiters poll
	// ten times per lease, and at least once every lockPollMax.
	lockPrefix       = "locks/"
	lockLeaseDefault = 15 * time.Second
	lockLeaseMin     = 100 * time.Millisecond
	lockPollMax      = 500 * time.Millisecond

	// A disconnected worker tries all nodes, and then pauses for a tenth of the time that it has
	// been searching, within these bounds. That keeps a failover under one second without flooding
	// the nodes during an outage.
	workerPauseMin = 25 * time.Millisecond
	workerPauseMax = 2 * time.Second
	// workerConnectTimeout limits how long a worker waits for one node to accept it. It does not
	// apply to the strategy WaitForFree.
	workerConnectTimeout = 15 * time.Second
	// The server sends a heartbeat every second. If none arrives for heartbeatTimeout, the worker
	// probes the node.
	heartbeatTimeout = 1250 * time.Millisecond
	// silentNodeBackoff is how long a worker avoids a node that was silent. The other nodes keep
	// redirecting to it until they notice the failure too.
	silentNodeBackoff = 2 * time.Second
	// staleConnectionMax is how long the server may take to notice that a worker's previous
	// connection is gone. Until then, it rejects the worker's new connection because the
	// subscription is in use.
	staleConnectionMax = 10 * time.Second
	// lastAckTimeout is how long a worker keeps trying to acknowledge a handled batch after its
	// context is done.
	lastAckTimeout = 5 * time.Second
	// closeReasonTimeout is how long a worker waits, after a rejected acknowledgement, for the last
	// line of the stream, which gives the reason.
	closeReasonTimeout = 200 * time.Millisecond

	// itemsPerDecoderMin is the fewest items for which a decoding goroutine is worthwhile.
	itemsPerDecoderMin = 64
	// failureBytesMax limits the error message that is sent for a failed item.
	failureBytesMax = 4 << 10
	// subscriptionsPerPage is the page size that Subscriptions.List requests.
	subscriptionsPerPage = 1024

	// idleConnsPerNode is the number of idle connections that are kept open to each node.
	idleConnsPerNode = 64
)

// ownWritesWaitMax is how long a query waits for an index to process the writes of its own session.
// That normally takes milliseconds; the limit applies to an index that is paused or being rebuilt.
const ownWritesWaitMax = 5 * time.Second
