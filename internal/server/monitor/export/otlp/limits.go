package otlp

import "time"

const (
	// batchSpansMax limits the spans in one request, and batchDelay is how long a span waits for
	// others to share its request.
	batchSpansMax = 512
	batchDelay    = time.Second
	// retryDelayMin is the first pause before a request is repeated. It doubles until the timeout.
	retryDelayMin = 500 * time.Millisecond
	// flushTimeout limits how long a collector can delay the shutdown.
	flushTimeout = 3 * time.Second
	// responseBytesMax limits the headers of a response, and the part of its body that is read.
	responseBytesMax = 64 << 10
)
