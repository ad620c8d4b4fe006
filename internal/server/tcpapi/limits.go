package tcpapi

import "time"

const (
	// messageBytesMax limits the size of a client's message. The longest real one has a few hundred
	// bytes.
	messageBytesMax = 64 << 10
	// handshakeTimeout is how long a client may take to send its header and its options.
	handshakeTimeout = 10 * time.Second
	// handshakesMax limits the connections that have not sent their options yet. Beyond it, the
	// oldest is closed, so that idle connections cannot lock workers out.
	handshakesMax = 1000
	// heartbeatInterval is the time between heartbeats. They keep proxies from closing the
	// connection, and provide the packets by which a dead host is detected.
	heartbeatInterval = time.Second
	// writeBytes is the largest single write of a batch. Each write gets the full
	// Http.StalledClientTimeoutInSec, and no worker needs a second copy of a large batch.
	writeBytes = 256 << 10
	// closeTimeout is how long a closing connection has to finish a write, save an acknowledgment,
	// and send the reason for closing.
	closeTimeout = 2 * time.Second
	// stopGrace is the part of closeTimeout in which the worker's handler may finish its batch when
	// the node stops.
	stopGrace = time.Second
	// handlerTimeout is how long the final message is delayed while the worker's handler is still
	// processing a batch.
	handlerTimeout = 10 * time.Minute
	// inUseGrace is how long the previous worker has to disconnect before a new one is rejected. An
	// application that replaces its worker does not wait until the server notices.
	inUseGrace = 250 * time.Millisecond
)
