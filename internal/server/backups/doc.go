// Package backups defines and runs the backup tasks of a node's databases, and restores databases
// and documents. The packages below tasks/backup read and write the backups themselves.
//
// Start at Service.Put (change.go) for task definitions, at Replica (replica.go) for running them,
// and at Service.StartRestore (restore.go) for restores. Only the owner of a task knows its live
// status, so other nodes send requests to the owner (owner.go). record.go adds the tasks to the
// database record that clients read.
//
// A restore drill tests a backup by restoring it into a temporary directory; a backup that has
// passed a drill is proven. A continuous task sends writes to its targets as they are committed;
// writes that have not arrived there yet are unprotected. A restore pins the backups that it reads,
// so that retention does not delete them (pins.go).
//
// The server runs one loop of this package, RunWatcher, and calls WatchRestore for each database
// that is being restored. Backups run in the goroutines of their jobs, and restores in goroutines
// of the operation registry. There are two locks, restoreRegistry.mu and the restoreReads.mu of
// each restore; neither is held during a wait, or acquired while the other is held.
package backups
