// Package login implements the client side of the protocol that exchanges an API key for a token.
// See ADR 0068.
//
// [Key.Begin] builds the request and [Attempt.Finish] verifies the response; the caller does the
// HTTP. The package shares test vectors with the server, but no code.
package login
