// Package monitor observes the health of a node and its cluster: memory, CPU, the disk, the
// databases and the other nodes.
//
// Start at Service.RunHealthReports (health.go), which publishes this node's health to the other
// nodes, and at Service.ClusterOverview (overview.go), which collects their reports. watcher.go
// turns changes in the cluster into events. memory.go reacts to low memory, disk.go detects a
// stalled disk, and history.go has views of the metrics for charts. Service.addSources lists the
// sources of metrics, which are in the files *_source.go.
//
// The server runs four loops of this package: RunHealthReports, RunDiskProbe, RunWatcher, and the
// loop that MemoryLoop returns. The sampler calls the sources. The package has no locks: each
// source owns its state, and everything else is published through atomic values.
package monitor
