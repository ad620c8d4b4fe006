// Package strict connects the replicas of strict databases to the cluster's Raft log, which orders
// their writes. docs/internals/adr/0155 explains the design.
//
// Start at Replica (replica.go). It is the database.Sequencer of an open replica (sequencer.go), and
// Replica.Sync makes a read linearizable. The log's rules are in package values (strict.go), and
// package clustertx applies its entries, together with cluster-wide transactions.
//
// Each replica of a strict database has one goroutine, which enters strict mode and then applies
// the write sets of other nodes. Replica.mu guards only its start and end.
package strict
