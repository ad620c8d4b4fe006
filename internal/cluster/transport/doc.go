// Package transport connects the nodes of a cluster. It is the only place that opens and accepts
// connections between them.
//
// Start at Endpoint (endpoint.go). Endpoint.Post sends a message that may be lost, and never
// blocks. Endpoint.Dial opens a connection for a long exchange, such as a snapshot or the
// replication of a database. The dialing side names a service, which selects the handler that
// serves the connection on the other node.
//
// A connection starts with a handshake (handshake.go), in which the two sides exchange their
// identities, the requested service and the protocol versions that they support. An incompatible
// node is refused with a reason and a remedy, which both nodes log. After the handshake, a
// connection carries messages in checksummed frames (frame.go).
//
// Each kind of posted traffic has its own queue and connection to a peer, called a lane, so that a
// heartbeat never waits behind a large message. Only the side that has something to send opens a
// connection.
//
// An incarnation is one run of a node, from a start to the next stop. A node's Identity lists a
// random number for each of its latest incarnations. Package cluster uses them to recognize a
// process that runs on a copy of a node's data directory.
//
// # Concurrency
//
// Each lane to a peer has a goroutine that sends (lane.go) and, while it is connected, one that
// reads keepalives. Each connection has a goroutine that sends keepalives, and each accepted
// connection has one that runs its service. Endpoint.Close waits for all of them.
//
// Endpoint.mu is acquired before peer.mu. No other locks are nested.
package transport
