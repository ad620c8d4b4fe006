// Package dial opens the connection for replication between clusters: a WebSocket to the public
// port of a node that hosts the other database.
//
// Start at Dialer.Connect. handshake.go defines the HTTP handshake that precedes replication; ADR
// 0102 gives the rationale.
package dial
