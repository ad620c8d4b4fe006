// Package revision stores the past versions of documents, in one order that all replicas share.
//
// Start at Key (key.go), which defines that order, and at History (history.go), which adds and
// removes the revisions of one document during a write. Store has the reads (read.go) and the
// removals that users request (remove.go). An index by ID and key (order.go) serves listing, reverts,
// the bin and retention, so none of them depends on the order in which revisions arrived.
//
// Only the replica that adds a revision applies the retention policy (retention.go). Removal records
// tell the other replicas what it has removed, and keep those revisions from returning (removal.go).
// Databases of earlier releases get their keys when they open (rebuild.go).
//
// A delete revision records a delete, and any other revision is a put revision. A conflict revision
// preserves a version that lost a conflict. A prefix is a lower-case ID followed by a zero byte.
//
// Every method runs in the transaction that it is given. The package has no goroutines and no locks.
// Only the environment's single writer may call the methods that take a *storage.WriteTx.
package revision
