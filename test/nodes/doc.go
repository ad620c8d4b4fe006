// Package nodes runs a cluster of three nodes for tests, as processes or inside the test, on a network whose links can be cut.
//
// Start at Start (cluster.go). The nodes are not changed for this: each announces a proxy on the loopback interface as its public address (network.go).
// Tests talk to one node at a time, without failover (requests.go).
package nodes
