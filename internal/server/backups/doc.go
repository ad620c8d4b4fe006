// Package backups defines and runs the backup tasks of a node's databases, and restores databases
// and documents. The packages below tasks/backup read and write the backups themselves.
//
// Start at Service.Put (change.go) for definitions, Replica (replica.go) for running them, and
// Service.StartRestore (restore.go). Only the owner of a task knows its live status, so other nodes
// send it requests (owner.go). record.go shows tasks in the database record.
//
// The server runs one loop of this package, RunWatcher, and calls WatchRestore for each database
// that is being restored. Backups run in the goroutines of their jobs, and restores in those of the
// operation registry. The list of running restores and the reader of each restore have a lock each;
// neither is taken while the other is held.
package backups
