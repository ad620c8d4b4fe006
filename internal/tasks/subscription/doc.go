// Package subscription gives the documents of subscriptions to workers, and remembers what these have acknowledged. It knows no protocol: TCP, HTTP and webhooks all use a Worker.
// docs/subscriptions.md tells users of it.
//
// Start at Hub (hub.go), which has all subscriptions of one open database. Hub.Run serves one while this node holds its task. Hub.Connect admits a Worker (admission.go), which
// takes a Batch with Next and answers with Ack (worker.go, flight.go).
//
// The queue (queue.go, pick.go, settle.go) decides which document may leave when, and what becomes of one that fails. It has no clock, no goroutine and no database, so a
// model drives it in tests. The dispatcher (dispatch.go) is the loop around it: it fills batches from the feed (fill.go), and keeps retries and dead letters in the
// database (retries.go). The saver (save.go) stores the position, and then confirms acknowledgements.
//
// Until its first worker comes, a subscription has only the goroutine of Run, which sleeps. From then on that one is the dispatcher, and the saver is a second one. While a worker
// waits for documents, a third one watches the feed.
//
// Hub.mu guards runs, workers and flights. It is never held while the database is read. The queue and the cursor's reading belong to the dispatcher alone.
package subscription
