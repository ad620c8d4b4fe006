package monitorapi

// Limits of requests and responses.
const (
	// ioFeedEventsMax is the maximum number of events in one message of the live I/O feed. A full
	// message is about 350 KB.
	ioFeedEventsMax = 2048

	// These limits apply to the WebSockets on which clients watch the node's HTTP requests
	// (getTrafficWatch) or its log (getLogWatch). watchedRequestsMax is the number of finished
	// requests that are buffered for such clients. watchedTextBytesMax is the length at which the
	// URL and the RQL text of a buffered request are truncated. watchedBatchMax is the maximum
	// number of requests or log lines in one WebSocket message.
	watchedRequestsMax  = 4096
	watchedTextBytesMax = 2048
	watchedBatchMax     = 512
	// filterValuesMax limits each list of a requestFilter, which is searched for every request.
	filterValuesMax = 1024
	// requestHistorySeconds is how far back the traffic history reaches. requestSumsMax is the
	// number of requestSum values that the history keeps: about 27 per second, 600 KB in total.
	requestHistorySeconds = 300
	requestSumsMax        = 8192
	// historyPointsMax bounds the series times the samples in a response of getMetricsHistory. It
	// allows for half an hour of 1,300 series, in a few megabytes.
	historyPointsMax = 500_000
)

// oidsMax limits the OIDs in one request, and so the size of its response.
const oidsMax = 10_000

// packageBytes estimates the memory for collecting and compressing the profiles and reports of a
// debug package.
const packageBytes = 32 << 20
