// Package etl runs ETL tasks: it reads the change feed, transforms changes with scripts, and loads
// the output into other systems.
//
// A task has one or more transforms. Each is a script with the collections that it reads, and has
// its own position in the feed. A feed row (feed.Row) is a change in the source database; the
// script turns it into any number of output rows (load.Row). Most tasks run continuously. A task
// that writes Parquet files has a schedule instead, and each scheduled run ends when it has sent
// everything that existed at its start. One call of Runner.Run can span many scheduled runs.
//
// Start at Runner.Run (runner.go). Each transform has a worker (worker.go), which runs one session
// at a time (session.go). A session holds a connection and a feed cursor until something fails.
// Within it, the reader (reader.go, retries.go) prepares the next batch while the loader
// (loader.go) sends the previous one. An item of a batch is settled once it has been loaded, has
// been skipped, or has become a dead letter (dead_letters.go). A retry is a dead letter that is to
// be sent again. health.go pauses the task if too many documents fail, and dry_run.go implements
// the dry run. See docs/internals/adr/0098-etl-tasks.md.
//
// A transform's progress is recorded in two places (progress.go). The cluster saves the Progress of
// all transforms as the task's position. In addition, each batch carries a checkpoint, which some
// destinations store together with the batch. Both contain a Mark, with the transform's position in
// the feed.
//
// The package reaches destinations only through package load, and the cluster only through
// Ownership.
//
// Goroutines: one for each transform. In a session, a second goroutine reads, and a third makes the
// current call to the destination. Only the third can outlive Run, if a driver ignores its context.
//
// Locks: taskRun.mu and Runner.mu, which are never held together.
package etl
