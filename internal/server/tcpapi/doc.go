// Package tcpapi speaks the TCP protocol of the official clients' subscription workers: it decodes, permits, calls the subscription.Hub, and encodes. See ADR 0080.
//
// Start at Server.Serve (server.go) and session.run (session.go). Both directions are JSON objects without any framing: a header and its reply (handshake.go), the
// worker's options, then batches, each of which the worker acknowledges and the server confirms. status.go says how each error looks to a client.
//
// It opens no port and knows nothing of positions or strategies. permit.go alone decides who gets in, by the rules of the HTTP API.
//
// Goroutines, for each connection: one delivers, one reads, one sends heartbeats, and one watches for the end. Server.Close waits for all.
package tcpapi
