// Package monitor observes the health of a node and its cluster: memory, CPU, the disk, the
// databases and the other nodes.
//
// Start at Service.RunHealthReports (health.go), which publishes this node's health to the others,
// and at Service.ClusterOverview (overview.go), which collects what they have published. watcher.go
// turns changes of both into events. memory.go reacts to low memory, disk.go detects a stalled
// disk, and history.go keeps samples for charts.
//
// The server runs the loops RunHealthReports, which has a second goroutine for sampling,
// RunDiskProbe, RunWatcher, RunHistory and the one that MemoryLoop returns. The history of each
// Replica has the only lock; everything else is published through atomic pointers.
package monitor
