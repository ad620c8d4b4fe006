// Package clusterapi serves the HTTP routes for nodes, databases, topology and operations.
//
// Start at Routes. Each route names its handler; handlers are grouped into files by subject. The
// ping route starts one goroutine for each node and waits for them. A compaction runs as a server
// operation. The package has no locks.
package clusterapi
