package rookery

import "time"

const (
	// loadTimeout is the default of LoadRequestTimeoutInSec.
	loadTimeout = 300 * time.Second
	// nodeTimeout is how long a node may take for a small request, before the next node is tried.
	nodeTimeout = 10 * time.Second
	// replicasWait is how long a batch waits for a majority of the destination's nodes, as clients write lengths of time.
	replicasWait = "00:00:02"
	// nodesMax is how many nodes of a topology are tried.
	nodesMax = 32
	// claimsMax is how often Begin tries to write the position while an earlier owner still does.
	claimsMax = 8

	// lookAlwaysMax is up to how many documents are looked up without first asking whether there is anything to find.
	lookAlwaysMax = 128
	// lookIDsMax is how many are looked up in one request.
	lookIDsMax = 2048
	// responseBytesMax bounds a response that is read into memory.
	responseBytesMax = 64 << 20
	// commandBytesMax bounds the commands of a batch, which grow by time series that the destination lacks. A larger batch is halved.
	commandBytesMax = 256 << 20
	// idBytesMax is the longest ID that a database takes.
	idBytesMax = 512
)
