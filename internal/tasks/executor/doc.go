// Package executor runs queries, patches and deletes by query, and commands that depend on cluster
// state, on an open database. It is used by the HTTP API and by background tasks.
//
// Start at Executor (executor.go). A server has one, and callers need nothing else:
//
//   - Executor.Query (query.go) plans a request. Query.Run selects an index, has one created if
//     necessary, and waits for it (choose_index.go). It then returns the rows one at a time, from a
//     snapshot of the index and a newer snapshot of the documents (index_snapshot.go). Fields that
//     no document has are left out of an auto-index (absent_fields.go).
//   - Executor.Update and Executor.Delete (bulk_operation.go) prepare a BulkOperation: an operation that patches
//     or deletes all documents that a query matches, and reports its progress.
//   - BulkOperation.Count and Update.DryRun (dry_run.go) report what an operation would do.
//   - Query.checkHints (hints.go) refuses a query that has a hint of Options.FailOnHints.
//   - Query.observe (observe.go) measures each query and BulkOperation, and records it in the shape.Table
//     of its database.
//   - Executor.Do (ids.go) completes IDs such as "users|" with the next value of an identity, which
//     is a cluster-wide counter, and then runs a database command.
//   - Values (values.go) reads compare-exchange values for scripts, queries and indexes.
//     ClusterAccess (cluster_access.go) provides the rest of a database's cluster state.
//
// Everything that the cluster has to agree on goes through Node. The package is independent of how
// requests arrive and how responses are encoded. Between calls it keeps only the list of running
// queries and the tables of shapes. Its only goroutines belong to a BulkOperation, and end before
// BulkOperation.Run returns.
package executor
