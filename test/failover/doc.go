// Package failover tests the Go client against three complete nodes in virtual time. Links between
// nodes can be cut, and a node can refuse the client's connections, lose its responses, or stop
// responding.
//
// Start at newCluster (cluster_test.go).
package failover
