// Package login implements the client side of the protocol that exchanges an API key for a token.
// See ADR 0068.
//
// Start at [TokenCache], which logs in to each node and renews the tokens. In one login,
// [Key.Begin] builds the request and [Attempt.Finish] verifies the response; the caller's [Sender]
// does the HTTP. The package starts no goroutines. It shares test vectors with the server, but no
// code.
package login
