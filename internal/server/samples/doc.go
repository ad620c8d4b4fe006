// Package samples keeps the last minutes of a periodically sampled value, for charts.
//
// Start at Window. The package starts no goroutines and has no locks: the owner of a Window guards
// it.
package samples
