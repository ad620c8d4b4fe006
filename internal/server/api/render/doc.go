// Package render writes the JSON that several subject packages of the HTTP API have in common:
// documents and their includes, patch results, compare-exchange values, index states, operations
// and running queries.
//
// Start at Document. The package has no state, goroutines or locks.
package render
