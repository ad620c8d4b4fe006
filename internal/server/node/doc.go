// Package node runs a server.Server behind its listeners. Both the rookery binary and programs that
// embed a node use it.
//
// The entry point is Start. A listener may be a socket or a Pipe, which lets a client in the same
// process speak HTTP to the node without a socket.
//
// A node runs goroutines that serve each listener, and optionally one that joins a cluster and one
// that repeats a warning about exposed addresses. Node.Stop and Node.Kill end them.
package node
