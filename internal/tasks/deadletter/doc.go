// Package deadletter keeps the documents that a task could not deliver: those that wait for a retry, and dead letters, which wait for a person.
//
// Start at Entry (entry.go). The owner of a task writes entries with Record (record.go) and follows them with List.Since and Await (list.go). People read pages of them (page.go),
// and retry or discard them on any replica (manage.go). Sweep removes those of deleted tasks.
//
// An entry is a document of the collection @failed-deliveries, so it replicates, is encrypted and survives a failover like any other. A retry delivers the document as it is by then; only
// tasks with scripts keep what those were given. Of two entries that replicas wrote at the same time the later one wins, whatever the database does about conflicts, and the default for revisions does not apply
// (docstore.FailedDeliveriesCollection). Exports and imports leave entries out, because a task's ID means nothing in another cluster. See docs/adr/0081-dead-letters-and-http-delivery.md.
//
// Whoever may write documents can change entries. What cannot be read as one is passed over.
//
// The package starts no goroutine.
package deadletter
