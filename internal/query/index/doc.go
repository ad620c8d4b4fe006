// Package index manages the indexes of one database: their definitions, one indexing loop for each,
// and the choice of an index for a query.
//
// Start at Set.ApplyDefinitions (reconcile.go), which reconciles the open indexes with the database
// record; at Set.Find (find.go), which picks the auto-index for a query; and at Index.OpenSnapshot
// (snapshot.go), which reads an index.
//
// # Terms
//
// A user defines a static index, and the server defines an auto-index when a query needs one. The
// definitions of both are in the database record, which is the database's configuration in the
// cluster state. A spec is a definition of either kind, and a program is a compiled spec (spec.go).
// The desired specs are the specs for which the Set should have an index. Clients, in this package,
// include RavenDB's client libraries, which determine the JSON formats and some limits.
//
// A definition has one or more maps. A map is a function that turns an item into index entries. An
// item is a document, or an extension item: a counter or a time series segment. The items that a
// map runs on, such as the documents of one collection, are its source. A map-reduce index also has
// a reduce, which groups the output of the maps by key and combines each group into one result. Its
// queries search these results.
//
// # Indexing
//
// Index.run (index.go) is the indexing loop. A batch (batch.go) takes a snapshot of the documents,
// reads the changes since the previous batch, and runs the maps on them. The index's sink (sink.go)
// buffers the resulting entries. The batch commits them together with its progress, in one
// transaction of the index's own storage environment. After a crash, the index therefore continues
// from the last batch that was durable (durability.go). The progress (progress.go) has a cursor for
// each collection: the etags up to which its documents and tombstones have been processed.
//
// The loop sleeps until Set.Notify reports a write to one of its collections. The notification is
// only a hint; the etags in the progress determine what remains to be indexed. Package pacing
// decides how long the loop waits between batches, and limits their memory. Between batches, the
// loop builds the compounds (compounds.go) and columns that frequent queries need.
//
// Batches reserve from the node's memory budget (memory.go). One that is too large shrinks to a single
// item, which is committed in steps, or finally becomes an indexing error (split.go).
//
// A new index on many documents sorts its terms before it writes them (bulk_build.go), so that the
// cost of the build is linear.
//
// Maps may run on counters or time series segments instead of documents (extension_items.go). They
// may load other documents (references.go) and compare-exchange values (compare_exchange.go), and
// are run again when those change; this is called a remap. Reduce results can also be written to a
// collection as output documents (output.go, output_references.go).
//
// An index prevents the tombstones that it still needs from being purged (follower.go). All others
// may be purged.
//
// # Life cycle
//
// When a definition changes, the old index continues to serve queries while its replacement is
// built side by side, in a directory of its own (directory.go). Meanwhile the replacement is listed
// with ReplacementPrefix before its name (listed.go). It takes over once it has caught up. An index
// that was replaced or deleted is retired: it is no longer listed, and waits to be closed and to
// have its files deleted.
//
// Fields that no document has are kept out of auto-indexes (absent_fields.go), or get a short-lived
// provisional index on this node only (provisional.go). A temporary index is something else: an
// ordinary auto-index that the cluster has not been able to commit yet (temporary.go).
//
// # Diagnostics
//
// history.go records statistics of recent batches. dry_run.go builds an in-memory index of a few
// documents, to show what a definition produces. point_in_time.go builds such an index for a query
// on an older snapshot, if documents have changed since.
//
// # Concurrency
//
// Each index has one goroutine for its loop, and a large batch uses a second one to write entries
// (pipeline.go) and further ones to run maps (map_workers.go). The Set has one maintenance goroutine
// (Set.runMaintenance), which swaps in finished replacements, removes retired indexes and retries
// failed opens. Set.Close stops all of them and waits for them.
//
// Set.mu orders the operations that change the list of indexes or pause them. It is held while
// indexes are opened and closed, and so also while waiting for a loop to stop. A loop must therefore
// never acquire it. Readers use immutable snapshots of the list, the definitions and the analyzers,
// so a query waits for Set.mu only if it has to create an index. Set.Followers and Set.WaitForBuild
// wait for it too, because they must not overlook an index that is running but not listed yet.
// Index.mu is acquired after Set.mu and held only briefly.
package index
