// Package remote connects to remote backup targets. Start at Connect.
//
// Their client libraries are large. Only programs import this package, and pass Connect down, so
// that the server's packages and their tests compile without those libraries.
package remote
