// Package clusterapi serves the HTTP routes for nodes, databases, topology and operations.
//
// Start at Routes. Each row names its handler, which is in the file of its subject. The ping route
// starts one goroutine for each node and waits for them. A compaction runs as an operation of the
// server. The package has no locks.
package clusterapi
