// Package integrity finds and repairs damage on one node. docs/internals/adr/0176 explains the design.
//
// Start at Service. Its scrub (scrub.go) reads all pages of the node. Its healer (heal.go) rebuilds damaged
// indexes, and has damaged replicas filled again. Service.Verify (verify.go) compares the replicas of a
// database. The schedule (schedule.go) runs scrubs and comparisons.
//
// The server runs RunSchedule and RunHealer. The latter has one more goroutine, which heals one replica
// at a time.
package integrity
