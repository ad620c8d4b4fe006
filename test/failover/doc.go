// Package failover tests how the Go client and a cluster of three complete nodes handle failures
// and maintenance, in virtual time. Links between nodes can be cut, and a node can refuse the
// client's connections, lose its responses, or stop responding.
//
// Start at newCluster (cluster_test.go).
package failover
