// Package schedule runs the backup tasks of one open database: it decides when a backup is due,
// accepts requests to run a backup now, and maintains each task's status.
//
// Start at Set.Run (set.go), which package job calls while this node owns a task. One goroutine
// then runs that task's backups, drills and verifications one at a time (task.go). Each such run is
// registered as an operation, which clients can watch and cancel by its ID. Two more goroutines run
// the backup.Runner's log shipping and periodic checks.
//
// The backups themselves are taken by package backup, whose terms apply here too. In short: a
// target is a place that stores backups; a drill is a test restore; a verification compares the
// stored files with their hashes; a continuous task ships (uploads) the database's journal records,
// called the log; and a hold makes the database retain journals or tombstones until they are backed
// up.
//
// The Status (status.go) is saved as JSON in the cluster state, in the field where other tasks save
// their position in the change feed. This package therefore calls that text the position too. From
// the Status, the next owner knows which scheduled backups are done (due.go), and any node can
// report the task's status and warnings (warning.go). The package does not deal with HTTP, other
// nodes, or the encryption of secrets.
//
// Set.mu and task.mu are never held together.
package schedule
