// Package deadletter records the documents that a task could not deliver. An entry either waits for
// an automatic retry, or is a dead letter, which waits for a user.
//
// Start at Entry (entry.go). The owner of a task writes entries with Record (record.go), and
// follows them with List.Since and List.Await (list.go). Users read pages of entries (page.go), and
// retry or discard them on any replica (manage.go). Sweep removes the entries of deleted tasks.
//
// An entry is a document in the collection @failed-deliveries, so it is replicated, is encrypted
// and survives a failover like any other document. A retry delivers the current version of the
// failed document; only tasks with scripts store the script's input. If replicas write the same
// entry concurrently, the later write wins regardless of the database's conflict resolution, and
// the default revisions configuration does not apply (docstore.FailedDeliveriesCollection). Exports
// and imports skip entries, because a task's ID is meaningless in another cluster. See
// docs/adr/0081-dead-letters-and-http-delivery.md.
//
// Any client that may write documents can change entries. Documents that cannot be decoded as an
// entry are skipped.
//
// The package starts no goroutines.
package deadletter
