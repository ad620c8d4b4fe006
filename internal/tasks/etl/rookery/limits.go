package rookery

import "time"

const (
	// defaultLoadTimeout is the default of LoadRequestTimeoutInSec.
	defaultLoadTimeout = 300 * time.Second
	// nodeTimeout is how long a node may take to respond to a small request before the next node is
	// tried.
	nodeTimeout = 10 * time.Second
	// waitForReplicasTimeout is how long a batch waits for a majority of the destination's nodes,
	// in the time span format of the clients.
	waitForReplicasTimeout = "00:00:02"
	// nodesMax limits how many nodes of a topology are tried.
	nodesMax = 32
	// claimAttemptsMax limits the attempts of Begin to write the position while a previous owner is
	// still writing it.
	claimAttemptsMax = 8

	// unconditionalLookupMax is the largest number of documents that are looked up without first
	// checking the destination's statistics for attachments, counters and time series.
	unconditionalLookupMax = 128
	// lookupIDsMax limits the documents that one request looks up.
	lookupIDsMax = 2048
	// responseBytesMax limits the size of a response that is read into memory.
	responseBytesMax = 64 << 20
	// commandBytesMax limits the size of a batch's commands, which grows when time series that the
	// destination lacks are sent whole. A larger batch is bisected.
	commandBytesMax = 256 << 20
	// idBytesMax is the length of the longest ID that a database accepts.
	idBytesMax = 512
)
