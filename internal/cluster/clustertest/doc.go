// Package clustertest runs multi-node clusters in one process.
//
// Bootstrap writes the initial log of each node, and a Network connects the nodes in memory and
// injects faults. Inside a testing/synctest bubble, the network uses the bubble's virtual time. It
// starts no goroutines other than timers, and is safe for concurrent use.
package clustertest
