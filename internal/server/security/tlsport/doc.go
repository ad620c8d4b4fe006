// Package tlsport multiplexes several protocols on one TLS port. It performs the handshakes, logs
// an explanation for the ones that fail, and routes each connection by its ALPN protocol, or by its
// first byte if it has none. Start at New. WithoutTLS does the same routing for an unsecured node.
//
// The port requests a certificate from every client, but verifies none. The code that accepts a
// connection authenticates the peer, and can thus send it the reason for a rejection. A connection
// from a trusted proxy appears to come from the proxy's client (proxied.go).
//
// One goroutine accepts connections, and another runs for each handshake. Port.Close stops them.
package tlsport
