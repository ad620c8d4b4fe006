// Package login is the client's side of the protocol that turns an API key into a token. See ADR 0068.
//
// It makes and reads the two messages, and knows nothing of HTTP. It shares test vectors with the server, and no code.
package login
