package tcpapi

import "time"

const (
	// messageBytesMax limits the size of a client's message. The longest message of a real client
	// has a few hundred bytes.
	messageBytesMax = 64 << 10
	// handshakeTimeout is how long a client may take to send its header and its options.
	handshakeTimeout = 10 * time.Second
	// handshakesMax limits the connections that have not sent their options yet. Beyond it, the
	// oldest is closed, so that idle connections cannot lock workers out.
	handshakesMax = 1000
	// heartbeatInterval is the time between heartbeats. They keep proxies from closing the
	// connection, and a host that does not acknowledge their packets is detected as dead.
	heartbeatInterval = time.Second
	// writeChunkBytes is the size of the largest single write of a batch. Splitting a batch gives
	// each write the full Http.StalledClientTimeoutInSec, and avoids a second copy of a large batch
	// in memory.
	writeChunkBytes = 256 << 10
	// closeTimeout is how long a closing connection has to finish a write, save an acknowledgment,
	// and send the reason for closing.
	closeTimeout = 2 * time.Second
	// stopGrace is the part of closeTimeout in which a worker may still finish and acknowledge its
	// batch when the node stops.
	stopGrace = time.Second
	// handlerTimeout limits how long the final message is delayed while the worker's handler (the
	// application's callback in the client) is still processing a batch. See session.awaitHandler.
	handlerTimeout = 10 * time.Minute
	// inUseGrace is how long the previous worker has to disconnect before a new worker is rejected.
	// An application that replaces its worker connects the new one without waiting for the server
	// to notice that the old one has closed.
	inUseGrace = 250 * time.Millisecond
)
