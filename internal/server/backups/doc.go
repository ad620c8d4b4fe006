// Package backups defines and runs the backup tasks of a node's databases, and restores databases
// and documents. The packages below tasks/backup read and write the backups themselves.
//
// Start at Service.Put (change.go) for task definitions, at Replica (replica.go) for running them,
// and at Service.StartRestore (restore.go) for restores. Only the owner of a task knows its live
// status, so other nodes send requests to the owner (owner.go). record.go adds the tasks to the
// database record that clients read.
//
// The server runs one loop of this package, RunWatcher, and calls WatchRestore for each database
// that is being restored. Backups run in the goroutines of their jobs, and restores in goroutines
// of the operation registry. The registry of running restores has a lock, and so does the reader of
// each restore; neither is acquired while the other is held.
package backups
