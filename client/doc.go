// Package client is the Go client of Rookery. It stores, loads and queries documents over HTTP.
//
// Start at [Open], which returns a [Store]. A program needs one Store for each database, and may
// use it from many goroutines. A [Session] is a unit of work, and belongs to one goroutine. [Load],
// [LoadMany] and [Query] return pointers to Go values, which the session tracks. [Session.Store]
// and [Session.Delete] add and remove documents, and [Session.SaveChanges] sends all changes as one
// transaction.
//
//	store, err := client.Connect(ctx, "http://127.0.0.1:8080/shop")
//	s := store.Session()
//	user, ok, err := client.Load[User](ctx, s, "users/1-A")
//	user.Name = "Ada"
//	err = s.SaveChanges(ctx)
//
// [Get], [Store.Put] and [Store.Delete] access a single document without a session.
//
// Package client/rql builds the text and the parameters of a query.
//
// A session also gives access to the [Attachments], [Counters] and [TimeSeries] of a document.
// Writes to these, and patches, are deferred: SaveChanges sends them after the changed documents,
// in the same transaction.
//
// A subscription is a durable feed of documents; see [Subscriptions]. [Consume] runs a worker,
// which connects to the node that owns the subscription and passes each [Batch] to a handler.
//
// # Errors
//
// A missing document or value is not an error: ok is false, or the entry in a map is nil. Errors
// that the server reports have their own types, and all of them wrap a [*ServerError].
//
// Optimistic concurrency is on by default. If another client has changed a document since the
// session loaded it, SaveChanges returns a [*ConcurrencyError] and writes nothing. [Store.Transact]
// reads from one snapshot, and also detects changes to documents that were only read.
//
// # Implementation
//
// Every request goes through Store.do (executor.go). It chooses a node (nodes.go), consults the
// HTTP cache, sends the request, and fails over to the next node when that is safe. The package
// depends only on the standard library and github.com/coder/websocket, and shares no types with the
// server. In the code that saves a session, a "batch" is the list of commands in one POST
// /bulk_docs; it is unrelated to the [Batch] of a subscription.
//
// A Store runs one goroutine for each failed node, which checks its health until it recovers, and
// one for each held [Lock]. It runs another for each slow request (silence.go), latency test,
// topology refresh, snapshot release, [BulkInsert] and loop over [Store.Changes] that is in
// progress. [Store.Close] stops these goroutines and waits for them. While it is connected, Consume
// runs two goroutines of its own, which read the stream and watch for missing heartbeats.
package client
