// Package raft replicates a log among the nodes of a cluster, and passes the committed entries to a
// StateMachine. It drives a RawNode of the etcd Raft library, with package raftstore as its storage
// and a Transport (transport.go) as its network. In this package, "the library" and the qualifier
// raft both refer to etcd's package.
//
// Start at Log (log.go). Tick, Receive and Propose are its inputs, ProcessReady does the work that
// results from them, and Run is the loop around these four. The library returns that work in
// batches of type Ready. ready.go defines the order in which a Ready is saved, sent and applied;
// all safety guarantees depend on that order. From time to time the Log takes a checkpoint: it
// saves a snapshot of the state machine and compacts the log.
//
// The package does not interpret commands, and uses neither the clock nor randomness: it measures
// time in ticks. (The library draws election timeouts from crypto/rand.) Each call of mutation.Is
// guards a deliberate bug that the tests must detect; in normal builds it returns false, so the bug
// is off.
//
// A Log is owned by one goroutine. The package starts no goroutines and has no locks. DESIGN.md of
// package cluster lists the points at which a node may crash, and the effect of a crash at each.
package raft
