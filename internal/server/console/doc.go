// Package console runs the JavaScript of cluster administrators.
//
// Start at Console.Run. A script reaches the node only through the table in functions.go, in which
// each function is one route of the HTTP API. No listed route returns a document or a secret, or
// accepts a file name or an address. See docs/internals/adr/0141-admin-console.md.
//
// The package starts no goroutines.
package console
