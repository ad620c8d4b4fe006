// Package dbdef validates and saves the definitions in a database record that several subject
// packages of the HTTP API change: indexes and policies.
//
// Start at SaveIndexes and CheckPolicy. The package has no state, goroutines or locks.
package dbdef
