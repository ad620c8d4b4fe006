// Package demo implements "rookery demo", which runs a temporary server or cluster with sample
// data.
//
// Start at demo.go for a single server, and at cluster.go for a cluster in one process. For a
// cluster, console.go reads the user's commands, faults.go injects disk and network faults,
// client.go writes continuously, and watch.go reports what changes.
//
// The console (runConsole), the client (writeLoop) and the printing of cluster events (printEvents)
// run concurrently until the demo ends. clusterDemo.mu guards the list of nodes. The demoClient and
// the faultInjector of each node have their own mutexes, which may be locked while clusterDemo.mu
// is held.
package demo
