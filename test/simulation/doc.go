// Package simulation runs whole nodes in one process: Raft, server, replication and storage as they are, on disks in memory and links between them, in the virtual time of testing/synctest.
//
// A seed decides everything. From it comes a plan (plan_test.go): how many nodes, what clients do and when, and which faults befall whom. There are power cuts, also in the middle of an operation
// of the disk, and restarts; nodes and directions of links that are cut; messages that are late, lost, doubled or overtaken; full and failing disks; clocks that jump; leaders that hand over; a node
// that joins, watches and is removed. Clients (documents_test.go, decisions_test.go) remember what was confirmed (model_test.go). When all faults are over the cluster has 10 seconds to agree.
// Then checks_test.go looks whether anything that was confirmed is lost, or deleted and back, and registers_test.go whether compare-exchange values and cluster-wide transactions were linearizable.
//
// Every seed also has skewed clocks, and background jobs on nodes other than the preferred one. A
// document that only one node's clients write must never lose an update to them (owned_test.go), and
// HiLo must never repeat an ID, although clients return their ranges (hilo_test.go). Short partitions
// are timed to provoke both (divergence_test.go).
//
// Three stages follow the random faults. The flag -skip-stages omits them.
//
//   - restore (ledger_test.go): the database is restored to a time between cluster-wide transactions.
//     Each transaction must be whole or absent, and atomic guards must hold.
//   - rollback (rollback_test.go): a node gets an old snapshot of its disk, an old copy of its
//     folder Databases, or no such folder, and takes writes before it reaches a peer. Only writes
//     that never left the rolled-back part of the disk may be lost. It needs two replicas.
//   - recovery (ledger_test.go): all nodes but one are destroyed, and the cluster is recovered from it.
//     Guards must hold, and each acknowledged save must be applied. It needs two nodes.
//
// Workers of a subscription follow its owner meanwhile (workers_test.go), and must miss nothing. failovers_test.go has a story of its own, in which the owner is lost again and again, and etl_test.go one for the owner of an ETL task.
//
// Virtual time stands still while a goroutine waits for a mutex. So a lock that is held while its holder waits for a timer or another node must be a channel.
//
// Each seed runs in a process of its own, on one processor. The same seed does the same each time, if the Go runtime leaves nothing to chance: "make simulation" builds the tests with the overlay of
// the command repeatable. Without it a seed is only a beginning.
package simulation
