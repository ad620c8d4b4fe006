// Package schedule runs the backup tasks of one open database: it decides when a backup is due,
// accepts requests to run one now, and maintains each task's status.
//
// Start at Set.Run (set.go), which package job calls while this node owns a task. One goroutine
// then runs that task's backups, drills and verifications one at a time, each as an operation
// (task.go). Two more goroutines run the backup.Runner's log shipping and periodic checks. Package
// backup takes the backups themselves.
//
// The Status (status.go) is stored as the task's position in the cluster state. From it, the next
// owner knows which scheduled times have had their backup (due.go), and any node can report the
// task's status and warnings (warning.go). The package knows nothing of HTTP, other nodes, or how
// secrets are encrypted.
//
// Set.mu and task.mu are never held together.
package schedule
