// Package membership adds, drains, replaces and removes the nodes of a cluster, and moves databases
// between them.
//
// Start at Service.AddNode (members.go) and Service.RemoveNode (remove_node.go). drain.go takes a
// node out of service, and await_members.go waits until other replicas have a write. observer.go
// runs the cluster observer on the leader: the observer marks nodes that do not respond as away,
// and demotes, replaces and promotes replicas. Package cluster changes the Raft configuration; this
// package makes sure that no writes are lost when it does.
//
// The word member has two uses. The members of the cluster are its nodes, and the role state.Member
// denotes the nodes that vote. The members of a database group (state.Topology.Members) are its
// up-to-date replicas, as opposed to its promotables and rehabs.
//
// The server runs three loops of this package: RunDrain, RunObserver and RunNodeComparison.
// AnnounceAddresses starts one more goroutine through Node.Go, which retries until the cluster
// knows the node's address. The package has no locks.
package membership
