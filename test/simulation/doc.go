// Package simulation is a deterministic simulation of a cluster. It runs complete nodes in one
// process, with the production code for Raft, server, replication and storage, on in-memory disks
// and links, in the virtual time of testing/synctest. Start at TestSeed (simulation_test.go).
//
// A seed determines everything. It yields a plan (plan_test.go): the number of nodes, what clients
// do and when, and which faults hit which node. The faults are:
//
//   - power cuts, also in the middle of a disk operation, and restarts;
//   - isolated nodes, and links that are cut in one direction;
//   - messages that are delayed, lost, duplicated or reordered;
//   - full and failing disks;
//   - clock jumps;
//   - leadership transfers;
//   - a node that joins, becomes a watcher (a node without a vote), and is removed.
//
// The cluster is formed with one to three nodes; a parameter named size is always that number. One
// more node, the spare node, starts outside the cluster, and is the only one that joins and leaves.
// The checked database (dbName) is the one whose contents the checks verify. The side databases,
// side0 and side1, exist only as targets for administrative commands. With an even seed, the spare
// node is never removed, and so may get a replica of the checked database.
//
// Clients (documents_test.go, cluster_actions_test.go) record which writes were acknowledged
// (model_test.go). Once all faults have ended, the cluster has 10 seconds to converge. Then
// checks_test.go verifies that no acknowledged write is lost and no deleted item has reappeared,
// and registers_test.go that compare-exchange values and cluster-wide transactions were
// linearizable.
//
// Every seed also has skewed clocks, and runs background jobs on nodes other than the preferred
// one, which is the first member of the database group. A document that only one node's clients
// write must never lose an update to those jobs (owned_test.go), and HiLo must never repeat an ID,
// although clients give back the unused parts of their ranges (hilo_test.go). Short partitions are
// timed to provoke such lost updates and repeated IDs (divergence_test.go).
//
// In every third seed, and in all seeds with the flag -strict, the checked database is strict, or is
// switched between the consistency modes while clients write. Some of these databases are encrypted.
// strict_plan_test.go adds faults that interrupt write sets, compactions, and absences for which the
// log does not retain write sets. strict_test.go checks the guarantees of docs/operate/consistency.md.
//
// Three stages follow the random faults. The flag -skip-stages omits them.
//
//   - restore (ledger_test.go): the database is restored to a time between cluster-wide
//     transactions. Each transaction must be complete or absent, and atomic guards must still
//     detect conflicting writes.
//   - rollback (rollback_test.go): a node gets an old snapshot of its disk, an old copy of its
//     folder Databases, or no such folder, and accepts writes before it reaches a peer. A write may
//     be lost only if the rollback undid it before it reached another node. This stage needs two
//     replicas.
//   - recovery (ledger_test.go): all nodes but one are destroyed, and the cluster is recovered from
//     the survivor. Atomic guards must still work, and each cluster-wide transaction that is
//     acknowledged afterwards must be applied. This stage needs two nodes.
//
// Throughout, the workers of a subscription reconnect to whichever node owns it (workers_test.go),
// and must miss nothing. failovers_test.go has a separate scenario in which the subscription's
// owner is lost repeatedly, and etl_test.go has one for the owner of an ETL task. damage_test.go
// has one in which a replica gets flipped bits, or lost or misdirected writes, while disks fill up,
// memory runs out and links are slow.
//
// Virtual time does not advance while a goroutine waits for a mutex. A lock that is held while
// waiting for a timer or for another node must therefore be a channel.
//
// Each seed runs in its own process, on one CPU. A seed is repeatable only if the Go runtime is
// deterministic too, so "make simulation" builds the tests with a patched runtime, from the overlay
// written by ./repeatable. Without the overlay, a seed fixes the plan but not the execution. The
// overlay also panics if a simulated node opens a file of the host.
package simulation
