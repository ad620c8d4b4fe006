// Package membership adds, drains, replaces and removes the nodes of a cluster, and moves databases
// between them.
//
// Start at Service.AddNode (members.go) and Service.RemoveNode (remove_node.go). drain.go takes a
// node out of service, observer.go runs the cluster observer on the leader, and await_members.go
// waits until other replicas have a write. Package cluster changes the Raft configuration; this
// package makes sure that no writes are lost when it does.
//
// The server runs three loops of this package: RunDrain, RunObserver and RunComparison. Announce
// starts one more goroutine through Node.Go, which retries until the cluster knows the node's
// address. The package has no locks.
package membership
