package monitorapi

// Limits of requests and responses.
const (
	// feedEventsMax bounds the events in one message of a feed, to about 350 KB.
	feedEventsMax = 2048

	// watchedRequestsMax is how many requests are kept for those who watch, watchedTextBytes how much of a URL or a query, and watchedBatch how many one message
	// tells of, or how many log lines.
	watchedRequestsMax = 4096
	watchedTextBytes   = 2048
	watchedBatch       = 512
	// requestHistorySeconds is how far back the sums of requests are told, and requestSumsMax how many are kept: 27 for each of these seconds, in 600 KB.
	requestHistorySeconds = 300
	requestSumsMax        = 8192
)
