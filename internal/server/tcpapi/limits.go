package tcpapi

import "time"

const (
	// messageBytesMax bounds a message of a client. The longest real one has some hundred bytes.
	messageBytesMax = 64 << 10
	// handshakeTimeout is how long a client may take to send its header and its options.
	handshakeTimeout = 10 * time.Second
	// handshakesMax bounds the connections that have not sent their options. One more ends the oldest, so that idle connections cannot lock workers out.
	handshakesMax = 1000
	// heartbeatEvery is the pause between two line ends, which keep proxies open and give a vanished host something to miss.
	heartbeatEvery = time.Second
	// writeBytes is where a batch is cut into several writes. Each has the whole of Http.StalledClientTimeoutInSec, and no worker needs a second copy of a large batch.
	writeBytes = 256 << 10
	// closeTimeout is how long a connection that ends may take to finish a write, to have an acknowledgement saved, and to tell why.
	closeTimeout = 2 * time.Second
	// stopGrace is the part of closeTimeout that a handler has to finish its batch when the node stops.
	stopGrace = time.Second
	// handlerTimeout is how long the reason of an end is held back for a handler that is still at work.
	handlerTimeout = 10 * time.Minute
	// inUseGrace is how long a worker has to leave before the next one is refused. An application that replaces its worker does not wait for the server to notice.
	inUseGrace = 250 * time.Millisecond
)
