// Package login implements the server side of the protocol that exchanges an API key for a token.
// ADR 0068 describes the messages and the threat model.
//
// The client fetches the node's public key (Server.PublicKey), signs a request with its API key,
// and encrypts the request to that public key with HPKE (hybrid public key encryption, RFC 9180).
// The node decrypts the request (Server.Open), verifies the signature (Request.Accept), and sends
// back an encrypted token (Request.Respond).
//
// Start at Server.Open (server.go). key.go and token.go define the text formats of keys and tokens,
// which users see.
//
// The package knows nothing about HTTP, clocks or where keys are stored. The Go client has its own
// implementation, and both are tested against testdata/vectors.json.
package login
