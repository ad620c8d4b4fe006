// Package client is the Go client of Rookery: it stores, loads and queries documents over HTTP.
//
// Start at Open (store.go), which gives a Store: one for a program and a database, safe for
// concurrent use. A Session (session.go) is a unit of work: Load, LoadMany and Query hand out
// pointers to Go values and remember what they looked like; Store and Delete note what shall
// become; SaveChanges (save.go) sends what changed as one transaction. A session belongs to one
// goroutine.
//
//	store, err := client.Open(ctx, client.Config{URLs: []string{"http://127.0.0.1:8080"}, Database: "shop"})
//	s := store.Session()
//	user, ok, err := client.Load[User](ctx, s, "users/1-A")
//	user.Name = "Ada"
//	err = s.SaveChanges(ctx)
//
// Package client/rql builds the text and the parameters of a query.
//
// What belongs to a document has a value of its own that a session makes: Attachments, Counters,
// TimeSeries. What they write, and patches, are acts (deferred.go): noted, and sent behind the documents
// of a save.
//
// Subscriptions (subscriptions.go) are durable feeds of documents. Consume (worker.go) is their
// worker: it finds the owner (worker_search.go), reads its stream (worker_connection.go,
// worker_lines.go), and hands each Batch to a handler.
//
// Things that are looked for and not there are answers (ok is false, a nil entry in a map), never
// errors. Errors of the server are typed, see errors.go; all of them hold a *ServerError.
// Optimistic concurrency is on: a concurrent change by another client is not overwritten,
// SaveChanges gives a *ConcurrencyError. Store.Transact (transact.go) also guards what was only
// read, on one snapshot.
//
// A request goes Session or Store -> (*Store).do (executor.go), which chooses a node (nodes.go),
// asks the cache, sends, and goes to the next node when that is safe. The package needs only the
// standard library and github.com/coder/websocket, and shares no types with the server.
//
// Goroutines: one for each node that failed, which asks until it is well again, one for a refresh
// of the topology on its way, one for each snapshot that is being given back, for each BulkInsert,
// and for each loop over Store.Changes. Store.Close ends them and waits. Consume has two of its own
// while it is connected, which read the stream and watch for silence.
package client
