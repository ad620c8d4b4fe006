// Package nodetest starts secured nodes, which use TLS and authenticate their clients, on loopback
// and inside the test's process. Start starts one node, and Node.AddNodes adds more nodes to its
// cluster.
package nodetest
