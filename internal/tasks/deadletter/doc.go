// Package deadletter records the documents that a task could not deliver. An entry either waits for
// an automatic retry, or is a dead letter, which waits for a user.
//
// Start at Entry (entry.go). The owner of a task writes entries with Record (record.go), and
// follows them with List.Since and List.Await (list.go). Users read pages of entries (page.go), and
// retry or discard them on any replica (manage.go). Sweep removes the entries of deleted tasks.
//
// An entry refers to the failed document by its ID, and a retry delivers the current version of
// that document. An entry has no copy of the document, except that a task with scripts stores the
// script's input in it.
//
// An entry is itself a document, in the collection @failed-deliveries, so it is replicated, is
// encrypted and survives a failover like any other document. If replicas write the same entry
// concurrently, the later write wins regardless of the database's conflict resolution, and the
// default revisions configuration does not apply (docpolicy.FailedDeliveriesCollection). Exports and
// imports skip entries, because a task's ID is meaningless in another cluster. See
// docs/internals/adr/0081-dead-letters-and-http-delivery.md.
//
// Any client that may write documents can change entries, so the package skips documents that
// cannot be decoded as an entry.
//
// The package starts no goroutines.
package deadletter
