// Package observer decides what the leader does about nodes that fail and come back: which are away, and which replicas are members of their database groups.
//
// Start at Decide (decide.go), a pure function from the cluster's state and a sample of each node to the next step for each group. Watch (watch.go) makes the samples: it
// remembers, for one term of one leader, since when things are as they are, and says which nodes are away or back.
//
// Nothing here does I/O, reads a clock or starts a goroutine. The server looks several times in each election timeout, and proposes what comes out. A step names the
// topology and the term that it was decided in, and package state refuses it in any other: so a decision on old knowledge does nothing.
//
// docs/observer.md has the rules as a table, docs/adr/0072 says why they are so.
package observer
