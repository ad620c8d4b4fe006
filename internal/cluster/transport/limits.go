package transport

import "time"

const (
	// frameBodyMax limits the body of a frame. A longer message continues in the next frame, so
	// that the peer never waits long for a sign of progress.
	frameBodyMax = 1 << 20
	// MessageBytesMax limits the size of a message. It fits the largest cluster command that the
	// settings allow, together with the Raft message that carries the command.
	MessageBytesMax = 257 << 20
	// handshakeBytesMax limits what an unauthenticated peer may send.
	handshakeBytesMax = 64 << 10
	// reasonRunesMax limits the logged length of a refusal reason from an unauthenticated peer.
	reasonRunesMax = 500
	// handshakeTimeout is how long the peer may take to complete a handshake.
	handshakeTimeout = 5 * time.Second
	// heartbeatHandshakeTimeout is the handshake timeout on the Heartbeat lane. A slower node
	// cannot take part in elections anyway.
	heartbeatHandshakeTimeout = 2 * time.Second
	// dialRestartDelay is how long an attempt to connect may hang before it is restarted, if
	// another handshake with the same node has succeeded meanwhile; see Endpoint.dialMember.
	dialRestartDelay = time.Second
	// handshakesMax limits the concurrent incoming handshakes. Further connections wait in the
	// listen backlog.
	handshakesMax = 64
	// idleTimeoutDefault is the default of Options.IdleTimeout.
	idleTimeoutDefault = 15 * time.Second
	// idleTimeoutMin and idleTimeoutMax bound the idle timeout that a peer may request.
	idleTimeoutMin = 50 * time.Millisecond
	idleTimeoutMax = time.Hour
	// keepalivesPerIdleTimeout is how often, per idle timeout, a connection checks whether it must
	// send a keepalive.
	keepalivesPerIdleTimeout = 3
	// keepaliveSlots is the number of moments in each keepalive interval at which connections send
	// their keepalives. Fewer would cause longer bursts.
	keepaliveSlots = 8
	// redialBackoffMin and redialBackoffMax bound the pause before a lane reconnects. The pause
	// doubles after each failure.
	redialBackoffMin = 50 * time.Millisecond
	redialBackoffMax = time.Second
	// clockDifferenceMax is how far the clocks of two nodes may differ without a warning.
	clockDifferenceMax = time.Second
	// bufferBytes is the buffer size for each direction of a connection.
	bufferBytes = 32 << 10
	// addressesMax is how many addresses are remembered per node.
	addressesMax = 8
	// heartbeatMessagesMax limits each peer's queue on the Heartbeat lane. logBytesMax and
	// logMessagesMax limit its queue on the Log lane.
	heartbeatMessagesMax = 256
	logBytesMax          = 64 << 20
	logMessagesMax       = 4096
	// gossipMessagesMax limits each peer's queue on the Gossip lane. It is small, because the next
	// round of gossip makes the queued messages obsolete.
	gossipMessagesMax = 8
)
