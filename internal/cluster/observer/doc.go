// Package observer decides how the leader reacts when nodes fail and return: which nodes are marked
// away (unresponsive; see state.SetAway), and which replicas are members of their database groups.
//
// Start at Decide (decide.go), a pure function that computes the next change (state.Change) for
// each database group from the cluster state and a Sample of each node. FailureDetector
// (failure_detector.go) produces the samples. During one Raft term of one leader, it tracks how
// long each condition has lasted, and detects the nodes that have stopped or resumed responding.
//
// A node is silent if the leader has had no message from it for too long; the leader then proposes
// to mark it away. A node's report is the latest status that the node has published by gossip
// (gossip.Record): its problems, the progress of its replicas, and the state of their replication
// links.
//
// The package does no I/O, reads no clock and starts no goroutines. The server calls it several
// times per election timeout, and proposes the resulting changes. A proposal names the version of
// the group's topology and the Raft term that the change is based on. Package state ignores the
// change if either is out of date, so a decision based on stale information has no effect.
//
// docs/reference/cluster.md has a table of the rules, and docs/internals/adr/0072 gives the reasons
// for them.
package observer
