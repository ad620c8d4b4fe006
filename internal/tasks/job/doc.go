// Package job has the background jobs of a database: what is done to it again and again while it is
// open, without anybody asking. A job that one node does for all replicas is a task: it has an
// owner, a term and progress in the cluster's state. docs/tasks.md tells operators of them.
//
// Start at Job and Definition (table.go). A Job yields the Definitions that a database has for it,
// as Go values. The built-in jobs have a file each; the server adds rows for subscriptions, backups
// and ongoing tasks when it calls New. A Set runs the jobs of one open database: Follow starts and
// stops them to match a version of the database's record, and Close stops them all. States reports
// the jobs on this node, and Tasks (status.go) reports the tasks in the cluster.
//
// Each job has one goroutine (runner.go), while there is something to do. It waits for the clock, and
// Close waits for it. What a pass does lies in packages of their own, where it is more than a few
// lines: expiry, rollup, tombstone.
//
// The goroutine of a task first waits until this node owns it, and claims it (ownership.go). While
// it makes passes, a second one watches for the end of the ownership, and a third one saves
// progress. A pass sees all of that as a Task (task.go). They sleep until one goroutine of the Set
// finds that a decision concerns them (notify.go). Claims and saves of all tasks go into the log
// together, by a goroutine that lives while some wait (batcher.go).
//
// Locks are taken in this order: that of the Set, of a work, of a Task, of a batch.
package job
