// Package dial makes the connection for replication between clusters: a WebSocket to the public port of a node that has the other database.
//
// Start at Dialer.Connect. handshake.go has what both sides say before replication begins; ADR 0102 says why.
package dial
