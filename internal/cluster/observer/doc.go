// Package observer decides how the leader reacts when nodes fail and return: which nodes are marked
// away (unresponsive; see state.SetAway), and which replicas are members of their database groups.
//
// Start at Decide (decide.go), a pure function that computes the next change for each database
// group from the cluster state and a sample of each node. FailureDetector (failure_detector.go)
// produces the samples. During one term of one leader, it tracks how long each condition has
// lasted, and reports the nodes that have stopped or resumed responding.
//
// The package does no I/O, reads no clock and starts no goroutines. The server calls it several
// times per election timeout, and proposes the resulting changes. A change names the topology and
// the term that it is based on. Package state ignores the change if either is out of date, so a
// decision based on stale information has no effect.
//
// docs/observer.md has a table of the rules, and docs/adr/0072 gives the reasons for them.
package observer
