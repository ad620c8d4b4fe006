// Package clusterdata backs up and restores the data that the cluster stores for a database: its
// record, subscriptions and backup schedules, identities, compare-exchange values, and the
// documents of cluster-wide transactions that the database may not have applied yet.
//
// Start at Capture (capture.go) and Data.Apply (apply.go). The data is a set of entries, each with
// a kind, a key and a JSON value (format.go, documented in docs/internals/format/backup.md). A
// capture is a file that holds this data as of one moment. It is either full, with all entries, or
// a delta, with the entries that differ from the previous capture. record.go lists the properties
// of a database record that are backed up.
//
// A capture that is shipped with the continuous log (the journal records that a backup task uploads
// as they are committed) also lists the individual changes of compare-exchange values and
// identities, which let a restore reach a point between two captures (rollforward.go).
//
// The package uses these terms:
//   - The original is the database that was backed up.
//   - A transaction is a cluster-wide transaction. A transaction of the database's storage is
//     called a commit.
//   - The index of a transaction, a change or a compare-exchange value is the index of the Raft log
//     entry that wrote it.
//   - The progress of a task is the position in the change feed that the task has saved in the
//     cluster state.
//   - An atomic guard is the compare-exchange value kept for each document written by a
//     cluster-wide transaction. cluster_tx_documents.go finds such documents in a restored
//     database, and restores the guards.
//
// Captures are written in clear text: the caller compresses and encrypts them.
package clusterdata
