// Package tcpapi implements the TCP protocol with which the subscription workers of RavenDB's
// official clients receive documents. It decodes messages, authorizes the worker, calls the
// subscription.Hub, and encodes the results. See ADR 0080.
//
// Start at Server.Serve (server.go) and session.run (session.go). Both sides send JSON objects
// without any framing. The client sends a header, and the server replies (handshake.go). The client
// then sends the worker's options, and the server sends batches. The worker acknowledges each
// batch, and the server confirms the acknowledgment. status.go maps errors to the messages that
// clients see.
//
// The package opens no port. It knows nothing about the positions of subscriptions, or about the
// strategies that decide what happens when several workers connect to one subscription. All
// authorization is in authorize.go, which follows the rules of the HTTP API.
//
// Each connection has four goroutines: one delivers batches, one reads, one sends heartbeats, and
// one watches for the end of the connection. Server.Close waits for all of them.
package tcpapi
