// Package dbdef validates and saves the parts of a database record that several feature packages of
// the HTTP API change: index definitions and policies.
//
// Start at SaveIndexes and CheckPolicy. The package has no state, goroutines or locks.
package dbdef
