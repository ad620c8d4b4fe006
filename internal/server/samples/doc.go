// Package samples keeps the last few minutes of a periodically sampled value, for charts.
//
// Start at Window. The package starts no goroutines and has no locks: the owner of a Window must
// synchronize access to it.
package samples
