// Package tlsport serves several protocols on one TLS port. It does the handshakes, explains those that fail, and sorts connections by ALPN, or by their first
// byte if they name no protocol. Start at New. WithoutTLS does the same sorting for an unsecured node.
//
// It asks every client for a certificate and verifies none: whoever accepts a connection decides about its peer, and can tell it why.
//
// Goroutines: one accepts, and one runs for each handshake. Port.Close ends them.
package tlsport
