// Package node runs a server.Server behind its listeners. Both the rookery binary and programs that
// embed a node use it.
//
// The entry point is Start. A listener may be a socket or a Pipe, which lets a client in the same
// process speak HTTP to the node without a socket.
//
// Besides HTTP, a node accepts connections from other nodes and from TCP workers, which are clients
// that consume a subscription over the TCP protocol. An unsecured node accepts both kinds of
// connection on one additional port, the TCP port. A secured node, which is a node with an https
// address, accepts them over TLS, by default on its https port. To join a secured cluster, a node
// presents a join token, which is a secret that the cluster has issued for that purpose, or
// proves that it knows the cluster secret of its seeds (seeds.go).
//
// A node runs goroutines that serve each listener, and optionally one that joins a cluster and one
// that repeats a warning about exposed addresses. Node.Stop and Node.Kill end them.
package node
