package web

import "time"

// Limits of requests and responses.
const (

	// BodyBytesMax limits a request body: the largest document, plus the batch around it.
	BodyBytesMax = 512 << 20
	// LargeBodyBytes is the size from which a body needs the parse budget, which is 1/bodyRoomShare
	// of the server's memory. A body of many small values takes 13 times its size when parsed, so
	// all such bodies together leave more than half of the memory.
	LargeBodyBytes = 16 << 20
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
	// raftIndexWaitMax is how long a request waits for the node to know what its client has seen. A client that
	// has seen what never was here, because the data was replaced, must get an answer.
	raftIndexWaitMax = 15 * time.Second
	// SocketsMax limits the WebSockets of a node. Each has two goroutines, and uses half a megabyte
	// when its client is slow.
	SocketsMax = 256
	// flowWaitTight is how long a long answer may have waited for its client altogether when memory for page versions runs short.
	flowWaitTight = 5 * time.Second
	// answerReadMax is how long a client that has its answer may send nothing, and keep its request open.
	answerReadMax = 5 * time.Second
)
