// Package monitor observes the health of a node and its cluster: memory, CPU, the disk, the
// databases and the other nodes.
//
// Start at Service.RunHealthReports (health.go), which publishes this node's health to the other
// nodes, and at Service.ClusterOverview (overview.go), which collects their reports. watcher.go
// turns changes in the cluster into events. memory.go reacts to low memory, disk.go detects a
// stalled disk, and history.go keeps samples for charts.
//
// The server runs five loops of this package: RunHealthReports, RunDiskProbe, RunWatcher,
// RunHistory, and the loop that MemoryLoop returns. RunHealthReports starts a second goroutine for
// sampling. The only lock guards the history of each Replica; everything else is published through
// atomic pointers.
package monitor
