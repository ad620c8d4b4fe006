// Package subscription delivers the documents of subscriptions to workers, and records what they
// have acknowledged. It is independent of the protocol: TCP, HTTP and webhooks all use a Worker.
// The user documentation is docs/subscriptions.md.
//
// Start at Hub (hub.go), which holds all subscriptions of one open database. Hub.Run serves one
// subscription while this node holds its task. Hub.Connect admits a Worker (admission.go), which
// receives a Batch from Next and acknowledges it with Ack (worker.go, delivery.go).
//
// The queue (queue.go, selection.go, settle.go) decides when each document may be sent, and what
// happens to a document that fails. It has no clock, goroutine or database, so tests can drive it
// with a model. The dispatcher (dispatch.go) is the loop around it: it fills batches from the
// change feed (fill.go), and stores retries and dead letters in the database (retries.go). The
// saver (save.go) saves the position, and then confirms the acknowledgements to the workers.
//
// Until its first worker connects, a subscription has only the goroutine of Run, which sleeps. That
// goroutine then becomes the dispatcher, and the saver runs in a second one. While a worker is
// waiting for documents, a third goroutine watches the feed.
//
// Hub.mu guards the runs, workers and deliveries, and is never held while the database is read.
// Only the dispatcher uses the queue and reads from the cursor.
package subscription
