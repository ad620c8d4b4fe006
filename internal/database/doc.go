// Package database is one open database: its environment, its documents, and the one road by which they change.
//
// Start at DB.Do (write.go) for writes and DB.View (database.go) for reads.
//
// A write is a Command. Do puts it into the queue; whoever finds the queue without a committer becomes the committer: it
// takes what waits, runs all of it in one storage transaction, hands the role to the first command that came meanwhile, writes
// one journal record, and answers its batch. So a lone writer commits in its own goroutine, and many writers share one
// journal write. The next batch runs while the one before is written, and takes what comes for so long; nobody is
// answered before both are durable, and if the first fails so does the second. A batch never waits to be filled.
//
// A caller with batch after batch has two on their way with Begin (begin.go). Batches that take long are kept with their cause (stalls.go).
//
// Requests and operations run inside WithWriteConcern or RunLoad (replicas.go), which see their
// commands through the context, and wait for the other replicas before the caller acknowledges them.
//
// A command that is refused fails alone: if it had changed nothing yet the batch simply goes on; if it had, the
// transaction is dropped and the others run again without it.
//
// What is written is told to those who watch the database (outbox.go; package changes): after it is durable and can be read, so that
// who hears of it finds it; before its caller is answered, so that a watch that begins after an answer hears nothing of it,
// and whoever has an answer knows that all who watch were told.
//
// Who follows all changes reads them from bundle.Store.Feed, waits for more with Await (await.go), and is registered as a consumer (consumers.go), so that what tells of deletes stays until it was seen (forget.go).
//
// A snapshot can be leased, for several requests to read it (lease.go), and a batch can say what was read before it (read_set.go).
//
// Commands can be recorded to a file (recorder.go; its bytes are those of package recording) and run again (replay.go).
//
// Contents of attachments may be longer than a transaction: uploads.go writes them ahead, content.go reads them without a snapshot for long, and cleaner.go
// removes those that nobody needs.
//
// The package starts one goroutine, the cleaner's, while it has something to do, and one for each Begin. Lock order: writeQueue.mu is never held while a command runs, a transaction
// commits or a change is published; leases.mu is held while a read transaction is opened or closed; outbox.publishing stands above outbox.mu.
package database
