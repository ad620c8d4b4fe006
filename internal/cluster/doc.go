// Package cluster maintains the state that all nodes agree on: the nodes, the databases, and the
// record of each database, which holds its configuration and topology. It replicates that state
// with Raft, and is the entry point to three packages:
//
//	raft    elections, the log and Raft messages; does not interpret commands
//	state   the replicated state, and the pure function that applies a command to it
//	values  compare-exchange values, identities and cluster-wide transactions, stored on disk
//
// Start at Cluster.Propose (propose.go), which submits a command, and at state.Apply, which defines
// what each command does.
//
// Every change is a state.Command. Propose adds the time and the random IDs that the command needs,
// and appends it to the Raft log. Once the entry is durable on a majority, the Raft loop passes it
// to the state machine (machine.go), which applies it to the State or to the value store
// (values.Store) and publishes the new State. A State is immutable: Cluster.State returns the
// latest one, and Cluster.Changed signals when there is a newer one. The server reconciles its open
// databases with the State; this package opens none.
//
// A single server is a cluster of one. The only voter elects itself in Open, so a command takes one
// durable write.
//
// A recovery (recovery.go) turns one surviving node into a cluster of one after the majority was
// lost for good. The other nodes are left out of it, and are refused until they rejoin.
//
// Status that needs no consensus, such as the load of a node, spreads by gossip (gossip.go and
// package gossip).
//
// Open loads the latest snapshot of the State and replays the log after it. Because state.Apply
// uses neither the clock nor randomness, this reproduces the State from before the restart. Every
// Options.SnapshotEvery entries, a new snapshot replaces the start of the log.
//
// # Terms
//
//   - The log is the Raft log, and an index is a position in it, never an index for queries. The
//     index of a State is the index of the last entry that was applied to it. A command, a
//     cluster-wide transaction and a compare-exchange value have the index of the entry that wrote
//     them.
//   - The identity of a node is stored next to its log (identity.go). It includes the node's tag,
//     the short name such as A that appears in change vectors and topologies; its Raft ID, the
//     number by which the Raft library knows it; and its instance ID, a GUID for its data
//     directory.
//   - The identities of a database are unrelated to the identity of a node. They are counters in
//     the value store, such as "users|", from which document IDs are generated.
//   - A member is any node of the cluster, whether it is a voter or a learner, which does not vote.
//     The role state.Member is narrower, and means a voter.
//   - The leader adopts a node that it has added by instructing that node to join (Cluster.adopt).
//   - A build is the release of Rookery that a node runs. The cluster version is a number in the
//     State that determines which commands may appear in the log (upgrade.go).
//   - To seal a command for an encrypted database is to encrypt the names and values in it.
//
// # Concurrency
//
// One goroutine, the Raft loop (Cluster.run), owns the log, the state machine and all writes to the
// storage environment. Other goroutines send it proposals, or functions to run (Cluster.runOnLoop).
// If Options.Network is set, a node also runs reconcileMembers, which adds and promotes nodes;
// saveRefusals, which stores which peers refuse this node; one goroutine for each outgoing
// snapshot; and the goroutines of its transport.Endpoint. Close stops all of them and waits for
// them.
//
// Each mutex guards one small structure. Only incarnationTracker.mu is held while waiting for the
// Raft loop, so the loop must never acquire it.
//
// DESIGN.md lists the goroutines, the crash points and the rejected alternatives.
// docs/internals/format/raft.md describes the stored format.
package cluster
