// Package subscription delivers the documents of subscriptions to workers, and records what they
// have acknowledged. It is independent of the protocol: TCP, HTTP and webhooks all use a Worker.
// The user documentation is docs/reference/subscriptions.md.
//
// Start at Hub (hub.go), which holds all subscriptions of one open database. Hub.Run serves one
// subscription while this node owns its task; the state of that call is a run (run.go). Hub.Connect
// admits a Worker (admission.go), which receives a Batch from Next and acknowledges it with Ack
// (worker.go, delivery.go).
//
// The queue (queue.go, selection.go, settle.go) decides when each document may be sent, and what
// happens to a document that fails. It has no clock, goroutine or database, so tests can drive it
// with a model. The dispatcher (dispatch.go) is the loop around it: it fills batches from the
// change feed (fill.go), and stores retries and dead letters in the database (retries.go). The
// saver (save.go) saves the position, and then confirms the acknowledgements to the workers.
//
// Two parts keep many subscriptions cheap. A router (router.go) reads the new rows of a collection
// once, and lists for each subscription the rows that it may want. The pacer (pacer.go) delays the
// saves of small batches while many subscriptions are busy. The rationale is in
// docs/internals/adr/0149-shared-subscription-reads.md.
//
// # Terms
//
//   - A row is a document version, a delete or a revision that the cursor (feed.Cursor) has read
//     from the change feed. It is open until the dispatcher closes it, either as done (handled) or
//     as dropped (superseded by a newer version, a retry or a dead letter).
//   - An entry is a row in the queue, which waits for delivery or is in flight. The read-ahead is
//     the number of rows that have been queued since the oldest open one.
//   - The position is the subscription's progress, which is saved in the cluster state so that the
//     next owner can resume there. It cannot pass an open row, so it has to list individually each
//     later row that is done.
//   - A batch is in flight from when it is assigned to a worker until it is settled, that is, until
//     its outcome is known: acknowledged, lost, timed out and so on. An acknowledged batch is
//     confirmed once a position that covers it has been saved.
//   - The visibility timeout is the time that a worker has to acknowledge a batch before its
//     documents are delivered again.
//   - A retry is a failed document that waits for another delivery. A dead letter has failed too
//     often, and waits for a user. Both are stored as records in the database (package deadletter).
//   - The ordering key of a document is the value at the subscription's OrderBy path. Documents
//     with the same key are delivered in order, and to one worker at a time.
//   - A group (orderGroup) is the set of entries of one document, or of one ordering key. Each
//     entry is in the group of its document and, if it has an ordering key, in the group of that
//     key.
//   - The official clients are RavenDB's client libraries, with which the server is compatible.
//
// # Concurrency
//
// Until its first worker connects, a subscription has only the goroutine of Run, which sleeps. That
// goroutine then becomes the dispatcher, and the saver runs in a second one. While a worker is
// waiting for documents, a third goroutine watches the feed. Each router has one goroutine, which
// runs until the last of its dispatchers ends.
//
// Hub.mu guards the runs, workers and deliveries, and is never held while the database is read.
// Only the dispatcher uses the queue and reads from the cursor. routers.mu is acquired before
// router.mu, and neither is held together with Hub.mu or pacer.mu.
package subscription
