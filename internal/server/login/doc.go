// Package login is the server's side of the protocol that turns an API key into a token. ADR 0068 has the messages, and what an attacker gains.
//
// Start at Server.Open (server.go). key.go and token.go have the two kinds of text that users see.
//
// It knows nothing of HTTP, clocks or where keys are stored. The Go client has its own implementation: both are tested against testdata/vectors.json.
package login
