// Package schedule runs the backup tasks of one open database: it decides when a backup is due, takes requests to run now, and keeps each task's status.
//
// Start at Set.Run (set.go), which package job calls while this node holds a task. One goroutine then makes that task's backups, drills and verifications, one after the
// other and each as an operation (task.go); two more run the backup.Runner's continuous log and its checks. How a backup is made is that package's business.
//
// Status (status.go) is the position of the task in the cluster's state, so the next owner knows which times have had their backup (due.go), and any node can tell how the
// task stands and what to warn about (warning.go). The package knows no HTTP, no other node and no secret's seal.
package schedule
