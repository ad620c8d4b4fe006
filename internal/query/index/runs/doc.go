// Package runs is an external merge sort inside a storage environment. A new index uses it to write
// its terms in key order, rather than all over a growing tree. See ADR 0151.
//
// A run is a sequence of records in ascending key order. Create starts a sort, a Writer adds runs,
// and Merge is then called in one transaction after another until it reports the end. The result
// has each key once, with the concatenation of its values in the order in which they were added.
//
// All state is in one tree (format.go), so a sort is as durable and as encrypted as its
// environment, and continues after a crash. An environment has at most one sort. The package does
// not interpret keys or values, takes no locks and starts no goroutines.
package runs
