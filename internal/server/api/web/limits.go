package web

import "time"

// Limits of requests and responses.
const (

	// BodyBytesMax limits a request body: the largest document, plus the batch around it.
	BodyBytesMax = 512 << 20
	// LargeBodyBytes is the size from which a body needs the parse budget, which is
	// 1/parseMemoryShare of the server's memory. The budget counts the raw size of bodies, and a
	// body of many small values takes 13 times that size when parsed. Large bodies can therefore
	// take 13/32 of the memory together, which leaves more than half for everything else.
	LargeBodyBytes   = 16 << 20
	parseMemoryShare = 32
	// bodyPreallocBytes is the most memory that is allocated for a body based on its Content-Length
	// alone. The rest is allocated as the data arrives.
	bodyPreallocBytes = 1 << 20
	// bodyInitialBytes is the initial buffer size for a body of unknown length.
	bodyInitialBytes = 4 << 10
	// The raw text of one body may take 1/bodyMemoryShare of the server's memory; parsing and
	// writing it take more on top of that. All bodies that are being received share a budget of
	// concurrentLargestBodies times that amount.
	bodyMemoryShare         = 8
	concurrentLargestBodies = 2
	// encodingsMax limits how many times a body may be compressed, because each encoding needs its
	// own decoder.
	encodingsMax = 2
	// writeChunkBytes is the amount of a response that is written at a time. If the kernel's send
	// queue cannot be inspected, a completed write is the only sign of the client's progress, so
	// the smaller unwatchedChunkBytes is used instead.
	writeChunkBytes     = 256 << 10
	unwatchedChunkBytes = 16 << 10
	// trackedBytesMin is the size from which a buffered response counts against the response
	// budget. Once such responses take more than 1/responseMemoryShare of the server's memory, slow
	// clients are disconnected.
	trackedBytesMin     = 1 << 20
	responseMemoryShare = 8
	// retainedBytesMax is the largest document that stays in memory while a client reads it. The
	// socket buffers usually accept such a document at once.
	retainedBytesMax = 2 << 20
	// raftIndexWaitMax limits how long a request waits for the node to apply a Raft index that the
	// client has seen. The node may never reach that index, for example because its data was
	// replaced, and the client must still get a response.
	raftIndexWaitMax = 15 * time.Second
	// SocketsMax limits the WebSockets of a node. Each has two goroutines, and uses half a megabyte
	// when its client is slow.
	SocketsMax = 256
	// slowReaderWaitMax limits the total time that a large response may wait for its client while
	// the memory that the response retains is scarce; see Response.underMemoryPressure.
	slowReaderWaitMax = 5 * time.Second
	// drainIdleTimeout is how long a client that has received its response may keep the request
	// open without sending anything.
	drainIdleTimeout = 5 * time.Second
)
