package monitorapi

// Limits of requests and responses.
const (
	// ioFeedEventsMax is the maximum number of events in one message of the live I/O feed. A full
	// message has about 350 KB.
	ioFeedEventsMax = 2048

	// watchedRequestsMax is the number of requests buffered for traffic watchers.
	// watchedTextBytesMax is the length at which their URLs and queries are truncated.
	// watchedBatchMax is the maximum number of requests or log lines in one message.
	watchedRequestsMax  = 4096
	watchedTextBytesMax = 2048
	watchedBatchMax     = 512
	// requestHistorySeconds is how far back the traffic history reaches. requestSumsMax is the
	// number of requestSum values that the history keeps: about 27 per second, 600 KB in total.
	requestHistorySeconds = 300
	requestSumsMax        = 8192
)
