// Package metrics defines every measurement of a node, and holds measured values.
//
// Start at Definitions (table.go), which lists the metrics. A Snapshot has their values at one
// time, and a History has the snapshots of the last half hour. Both are immutable once published,
// so exporters, charts and alert rules read them without a lock and never wait for a disk.
//
// The package measures nothing itself, reads no clock and starts no goroutines.
package metrics
