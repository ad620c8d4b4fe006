// Package antientropy compares the replicas of a database while they take writes, and repairs their
// differences. docs/internals/adr/0177 explains the design.
//
// Start at Verify (verify.go), which any node can run. It sends a Request to each replica, where a Handler
// (handler.go) serves it. Only digests cross the network: a repair (repair.go) makes replicas write their
// own data again, and replication delivers it.
//
// Verify has one goroutine for each replica during a round of requests. The package has no locks.
package antientropy
