// Package docstore stores documents as table rows, indexed by ID, etag and collection.
//
// Start at Store.Put (write.go) and Store.Get (read.go). ChangeFeed (feed.go) reads what has
// changed since an etag, and HiLoAllocator (hilo.go) issues ranges of numbers for IDs.
//
// Every write has three steps (docs/internals/write-path.md). It loads the head of the ID (load.go),
// package version decides on a change, and write.apply (apply.go) stores it. Local writes are in
// write.go, versions from other replicas in incoming.go, and cluster-wide writes in cluster_version.go.
//
// The package generates IDs, checks optimistic concurrency, assigns etags and change vectors, and
// maintains collections, tombstones and conflicts. It knows nothing about HTTP, indexes, scripts or
// connections to other nodes. Package revision stores the history (history.go). Attachments, counters
// and time series are stored behind ExtensionStore; a document row only lists them.
//
// On disk (docs/internals/format/document.md), the core consists of two tables, documents and
// tombstones, and two small trees: one with the counts of each collection, and the store tree, with
// the last etag and the database's change vector. Every write updates them together, so counts and
// statistics never need a scan. Bodies may be compressed (compress.go), which is invisible to
// callers. Parts of a large body can be read and overwritten without decompressing the rest
// (segmented.go), and readers share the large bodies that are read often (body_cache.go).
//
// A delete by the server, such as an expiration, is tentative: it
// may still lose, so the extensions stay stored at first (tentative.go). A write is known if this
// replica has received it, and settled if every replica has (replica_vectors.go). If the database
// has other replicas, a tombstone can be purged only once it is settled (purge.go).
//
// The comments use these terms:
//   - The group is the database's replicas in one cluster. A replica's peers are the other
//     replicas, and the databases outside the group with which it replicates.
//   - A collection key is a lower-case collection name and a zero byte. Ticks are units of 100 ns.
//   - A departure records that a document left a collection without a tombstone (departures.go).
//
// Every method runs in the transaction that it is given. The package starts no goroutines, and
// locks only its cache of bodies. Any number of goroutines may read, each with its own transaction.
// Writing methods share scratch buffers and Options.Rand, so only one goroutine at a time may call
// them: the environment's single writer, which the comments call "the writer".
package docstore
