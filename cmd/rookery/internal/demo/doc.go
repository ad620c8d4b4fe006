// Package demo implements "rookery demo", which runs a temporary server or cluster with sample
// data.
//
// Start at demo.go for a single server, and at cluster.go for a cluster in one process. For a
// cluster, console.go reads the user's commands, faults.go injects disk and network faults,
// client.go writes continuously, and watch.go reports what changes.
//
// The console, the client and the reporter run concurrently until the demo ends. The cluster's
// mutex guards its list of nodes; the client and the faults of each node guard their own state.
package demo
