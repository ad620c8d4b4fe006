package web

import "time"

// Limits of requests and responses.
const (

	// BodyBytesMax limits a request body: the largest document, plus the batch around it.
	BodyBytesMax = 512 << 20
	// The text of one body may take 1/bodyMemoryShare of the node's memory, or bodyLimitBytesMin.
	bodyMemoryShare   = 8
	bodyLimitBytesMin = 32 << 20
	// smallBodyBytes is the size up to which a body reserves no memory.
	smallBodyBytes = 16 << 10
	// bodyPreallocBytes is the most memory that is allocated for a body based on its Content-Length
	// alone. A larger body is spooled, in chunks of receiveChunkBytes.
	bodyPreallocBytes = 2 << 20
	receiveChunkBytes = 64 << 10
	// bodyInitialBytes is the initial buffer size for a body of unknown length.
	bodyInitialBytes = 4 << 10
	// spoolBytesMax keeps one request from filling the disk.
	spoolBytesMax int64 = 16 << 30
	// The memory that each JSON value of a body becomes, and the copies of its text; see BodyKind.
	batchValueBytes      = 96
	objectValueBytes     = 24
	definitionValueBytes = 160
	definitionCopies     = 4
	// encodingsMax limits how many times a body may be compressed, because each encoding needs its
	// own decoder.
	encodingsMax = 2
	// writeChunkBytes is the amount of a response that is written at a time. If the kernel's send
	// queue cannot be inspected, a completed write is the only sign of the client's progress, so
	// the smaller unwatchedChunkBytes is used instead.
	writeChunkBytes     = 256 << 10
	unwatchedChunkBytes = 16 << 10
	// trackedBytesMin is the size from which the buffer of a response is counted.
	trackedBytesMin = 1 << 20
	// A slow client can be disconnected if its request holds 1/slowReaderShare of the largest account.
	slowReaderShare = 16
	// slowReaderBytesPerSecond is the rate below which a client counts as slow.
	slowReaderBytesPerSecond = 4 << 20
	// blockedWriteAfter is how long a write waits for the client before it gives up its large document.
	blockedWriteAfter = 100 * time.Millisecond
	// retainedBytesMax is the largest document that stays in memory while a client reads it. The
	// socket buffers usually accept such a document at once.
	retainedBytesMax = 2 << 20
	// raftIndexWaitMax limits how long a request waits for the node to apply a Raft index that the
	// client has seen. The node may never reach that index, for example because its data was
	// replaced, and the client must still get a response.
	raftIndexWaitMax = 15 * time.Second
	// SocketsMax is the default limit on the WebSockets of a node, and always limits those of ServeFeed.
	// Each of these has two goroutines, and uses half a megabyte when its client is slow.
	SocketsMax = 256
	// slowReaderWaitMax limits the time that a large response may wait for its client while
	// the memory that the response retains is scarce; see Response.isClientTooSlow.
	slowReaderWaitMax = 5 * time.Second
	// drainIdleTimeout is how long a client that has received its response may keep the request
	// open without sending anything.
	drainIdleTimeout = 5 * time.Second
)

const (
	// compressedBytesMin is the size of the smallest response that is compressed. A smaller one takes less
	// time to send within a data center than to compress.
	compressedBytesMin = 32 << 10
	// encoderBytes is the memory of a response's compressor, including its output buffer.
	encoderBytes = 2 << 20
)
