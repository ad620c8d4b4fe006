// Package login implements the server side of the protocol that exchanges an API key for a token.
// ADR 0068 describes the messages and the threat model.
//
// Start at Server.Open (server.go). key.go and token.go define the text formats of keys and tokens,
// which users see.
//
// The package knows nothing about HTTP, clocks or where keys are stored. The Go client has its own
// implementation, and both are tested against testdata/vectors.json.
package login
