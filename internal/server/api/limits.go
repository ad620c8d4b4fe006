package api

import "time"

// Bounds of a request.
const (
	// positionWaitMax is how long a request waits for writes that its client made on another node. They mostly take milliseconds; after this, a third node is the better bet.
	positionWaitMax = 500 * time.Millisecond

	// bodyBytesMax bounds a request body: the largest document with room for the batch around it.
	bodyBytesMax = 512 << 20
	// largeBodyBytes is from which length on bodies share a part of the memory that the server plans with, one in bodyRoomShare: one of many small values takes
	// thirteen times its length, so all of them leave more than half.
	largeBodyBytes = 16 << 20
	bodyRoomShare  = 32
	// bodyBytesAhead is how much memory a body gets on the strength of its announced length alone; the rest when it comes.
	bodyBytesAhead = 1 << 20
	// bodyBytesUnknown is the memory that a body of unknown length begins with.
	bodyBytesUnknown = 4 << 10
	// bodyMemoryShare is which part of the server's memory one body may have, as text; it is parsed and written besides. Bodies that are being received have
	// that of bodiesAtOnce together.
	bodyMemoryShare = 8
	bodiesAtOnce    = 2
	// encodingsMax is how often a body may be compressed: each is another reader.
	encodingsMax = 2
	// writeStepBytes is how much of an answer is sent at a time, and blindStepBytes the same where only that shows whether a client goes on.
	writeStepBytes = 256 << 10
	blindStepBytes = 16 << 10
	// heldBytesMin is from which size on an answer that was made in memory is counted, and answerMemoryShare which part of the server's memory such answers may
	// have before slow clients are cut off.
	heldBytesMin      = 1 << 20
	answerMemoryShare = 8
	// multiGetCountMax bounds the requests inside one multi_get: a session sends at most a few dozen.
	multiGetCountMax = 1024
	// leaseSecondsDefault is how long a snapshot is kept unless its client says otherwise: some loads and a save, with people's patience
	// for all of it. What a client that died leaves is held for so long.
	leaseSecondsDefault = 10
	// attachmentsCountMax bounds the attachments in one answer: their details are gathered before the first goes out.
	attachmentsCountMax = 4096
	// retryAfterSeconds is when to come back to a database that is being compacted: small ones take less, large ones minutes.
	retryAfterSeconds = "5"
	// replicasWaitDefault is how long a batch waits for other nodes when its client does not say.
	replicasWaitDefault = 15 * time.Second
	// raftIndexWaitMax is how long a request waits for the node to know what its client has seen. A client that
	// has seen what never was here, because the data was replaced, must get an answer.
	raftIndexWaitMax = 15 * time.Second
	// heartbeatEvery is the time between two empty lines to a worker. Clients count on it.
	heartbeatEvery = time.Second
	// lastLineWait is how long a worker whose stream has ended may take to read the rest.
	lastLineWait = time.Second
	// pollWaitMax bounds how long a request for a batch waits: nobody notices meanwhile that its host has vanished.
	pollWaitMax = 5 * time.Minute
	// deadLettersPageMax bounds a page of dead letters, which is made in memory.
	deadLettersPageMax = 10_000
	// socketsMax bounds the WebSockets of a node: each has two goroutines, and half a megabyte when its client is behind.
	socketsMax = 256
	// insertBytesMax and insertCountMax bound the documents of a bulk insert that are stored together, of which there are three batches in memory: more
	// of them would make larger journal records, and not be quicker.
	insertBytesMax = 2 << 20
	insertCountMax = 4096
	// insertWaitMax is about how long what came of a bulk insert waits to be stored when nothing more comes.
	insertWaitMax = 100 * time.Millisecond
	// flowWaitTight is how long a long answer may have waited for its client altogether when memory for page versions runs short.
	flowWaitTight = 5 * time.Second
	// answerReadMax is how long a client that has its answer may send nothing, and keep its request open.
	answerReadMax = 5 * time.Second
	// commandBytesMax bounds a command on the WebSocket of changes: two names of 512 bytes, each of them escaped.
	commandBytesMax = 8 << 10
	// changesBytes is about how long a message with changes gets: what waits besides comes in the next one.
	changesBytes = 64 << 10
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
	// analyzedBytesMax bounds the text on which an analyzer is tested, and analyzedTermsMax the terms that are told: people read them.
	analyzedBytesMax = 64 << 10
	analyzedTermsMax = 1000
	// previewColumnsMax bounds the columns of a table of documents, and previewBytesMax each value in it: a cell shows less.
	previewColumnsMax = 128
	previewBytesMax   = 256
	// sampledDocuments is how many documents are looked at for the names of their fields, for completion.
	sampledDocuments = 64
	// queryShownBytes bounds what is told of the text of a query that runs, and of its parameters.
	queryShownBytes = 16 << 10
	// silenceMax is how long the client of an import that was killed may say nothing. One that sends on hears why it ended: after a read that was interrupted nothing can be read, and the
	// connection breaks.
	silenceMax = time.Second
	// drainTimeMax is how long the rest of a file is read whose import has ended with an error.
	drainTimeMax = 30 * time.Second
)

// trialDocuments is with how many documents a definition is tested when nobody says.
const trialDocuments = 100

// mapReduceResults bounds the results that one answer lists, and mapReduceBytesMax each row that is shown: people look at them.
const (
	mapReduceResults  = 100
	mapReduceBytesMax = 4 << 10
)

// termsMax bounds the terms of a field that one answer lists.
const termsMax = 65_536

// Going back in time.
const (
	// revertedMax bounds the documents that one request reverts, or whose revisions it deletes.
	revertedMax = 1024
	// revertWindow is how long before its point in time a revert searches when nobody says.
	revertWindow = 96 * time.Hour
	// windowSecondsMax bounds what may be said: a hundred years.
	windowSecondsMax = 100 * 366 * 24 * 60 * 60
)

// How many items a try of a subscription returns.
const (
	trialItemsDefault = 10
	trialItemsMax     = 1024
)
