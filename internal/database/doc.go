// Package database implements one open database: its storage environment, its documents, and the
// single path through which they are written.
//
// Start at DB.Do (write.go) for writes and DB.View (database.go) for reads.
//
// Writes use group commit, without a dedicated writer goroutine. A write is a Command, which Do
// adds to the write queue. A caller that finds the queue without a committer becomes the committer,
// also called the writer. It takes the waiting commands as a batch, runs them in one storage
// transaction, passes the role to the caller of the first command that is still queued, waits for
// one journal record to be written, and wakes the callers of its batch. A single caller thus
// commits in its own goroutine, and concurrent callers share one journal write.
//
// Such a batch (batch.go) is distinct from a Batch (commands.go), which is a single Command that
// runs several commands of one caller atomically.
//
// Commits are pipelined. The next batch runs while the previous one is being written, and accepts
// new commands until that write ends. Its callers are woken only when both batches are durable, and
// if the first fails, so does the second. A batch never waits just to fill up. Slow batches are
// logged with their cause (stalls.go).
//
// A rejected command fails alone. If it has not changed anything, the batch continues. Otherwise
// the transaction is rolled back, and the other commands run again without it.
//
// A caller that writes a stream of Batch commands can keep two in flight with Begin
// (pending_batch.go).
//
// Requests and operations run inside WithWriteConcern or RunBulkLoad (replicas.go), which track
// their commands through the context, and wait for the other replicas before the caller
// acknowledges the writes.
//
// In a strict database, the committer commits a batch only after a Sequencer has ordered its effects
// among all replicas (sequencer.go, strict_batch.go). That includes cluster-wide transactions
// (ordered_transaction.go).
//
// Changes are published to subscribers (outbox.go, package changes) after they are durable and
// readable, so a subscriber can always read what it is notified of. They are published before Do
// returns, so a subscriber that starts to watch after a response does not see that write, and a
// caller that has its response knows that all subscribers were notified.
//
// A reader of all changes uses bundle.Store.Feed, and waits for more with Await (await.go). It
// registers as a consumer (consumers.go), so that tombstones are not purged before it has seen them
// (purge.go).
//
// A snapshot can be leased so that several requests read the same state (lease.go), and a Batch can
// require that the data read by its caller is unchanged (read_set.go).
//
// Commands can be recorded to a file (recorder.go, in the format of package recording) and replayed
// (replay.go).
//
// An attachment's content (its bytes) can be larger than a transaction. uploads.go writes the
// content in advance, content.go reads it without holding a snapshot for long, and cleaner.go
// removes contents that no attachment references.
//
// The comments use these terms:
//   - The known vector of a replica is a change vector covering all writes that it has
//     (docstore.Store.KnownVector). The settled vector covers the writes that every replica has
//     (docstore.Store.SettledVector).
//   - A deletion marker is the tombstone of a document, the record of a removed revision, or a
//     deleted range of a time series.
//
// A call of mutation.Is guards a deliberate bug for mutation testing, and is false in normal
// builds.
//
// The package starts one goroutine for the cleaner while it has work, and one for each Begin.
// Locking:
//   - writeQueue.mu is never held while a command runs, a transaction commits or a change is
//     published.
//   - leases.mu is held while a read transaction is opened or closed.
//   - outbox.publishMu is acquired before outbox.mu.
package database
