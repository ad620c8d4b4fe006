// Package raft replicates a log among the nodes of a cluster, and passes the committed entries to a
// StateMachine. It drives a RawNode of the etcd Raft library, with package raftstore as its storage
// and a Transport (transport.go) as its network.
//
// Start at Log (log.go). Tick, Receive and Propose are its inputs, ProcessReady does the work that
// results from them, and Run is the loop around these four. ready.go defines the order in which a
// Ready is saved, sent and applied; all safety guarantees depend on that order.
//
// The package does not interpret commands, and uses neither the clock nor randomness: it measures
// time in ticks. (The library draws election timeouts from crypto/rand.)
//
// A Log is owned by one goroutine. The package starts no goroutines and has no locks. The crash
// points are listed in DESIGN.md of package cluster.
package raft
