// Package job runs the background jobs of a database: work that is repeated automatically while the
// database is open. One execution of a job is a pass. A job that one node runs for all replicas is
// a task. docs/reference/tasks.md describes tasks for operators. The package uses these terms for
// them:
//
//   - The owner is the node that should run the task. It claims the task with a Raft command, and
//     is then the holder until it releases the task or another node claims it.
//   - Each claim starts a new term, which is the Raft log index of the claim, and is unrelated to
//     Raft's own terms. Only the holder of the current term can save progress. Earlier holders are
//     fenced: the cluster rejects their saves.
//   - The progress is the record that the holder saves in the cluster state. It includes the
//     position, a string that says where the work continues.
//   - An operator can restart a task from a starting point. That replaces the position, and starts
//     a new term without a holder.
//
// Start at Job and Definition (table.go). A Job yields its Definitions for a database, as Go
// values. The built-in jobs have a file each; the server adds jobs for subscriptions, backups and
// ongoing tasks when it calls New. A Set runs the jobs of one open database: Reconcile starts and
// stops them to match a version of the database record, and Close stops them all. States reports
// the jobs on this node, and Tasks (status.go) reports the tasks in the cluster.
//
// Each enabled job has one goroutine (runner.go), which runs passes on a timer. Close waits for it.
// A cleanup job with nothing to clean waits for the next commit instead (Plan.IsIdle). The logic of
// the larger passes is in separate packages: expiry, rollup and tombstone.
//
// The goroutine of a task first waits until this node owns the task, and then claims it
// (ownership.go). While it runs passes, a second goroutine watches for the end of the ownership,
// and a third saves progress. A pass accesses the ownership and the progress through a Task
// (task.go). These goroutines sleep until the Set's notifier goroutine finds a change of the
// cluster state that affects them (notify.go). The claims and saves of all tasks are batched into
// Raft entries, by a goroutine that runs while some are queued (batcher.go).
//
// The lock order is Set.mu, runner.mu, Task.mu, batcher.mu.
package job
