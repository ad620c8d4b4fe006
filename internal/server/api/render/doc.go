// Package render writes the JSON that several handler packages of the HTTP API (docapi, queryapi,
// taskapi and others) have in common: documents and their includes, patch results, compare-exchange
// values, index states, operations and running queries. It also reads the parameters that their CSV
// responses share.
//
// Start at Document. The package has no state, goroutines or locks.
package render
