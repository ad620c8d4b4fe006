// Package taskapi serves the HTTP routes for backups and restores, ETL, queue sinks, replication,
// subscriptions, definition files, import and export, recordings of write commands, and sample
// data.
//
// Start at Routes. Each route names its handler, and the handlers are grouped into files by
// subject. deadLetterHandler serves the dead letters of subscriptions, ETL tasks and queue sinks:
// the items that a task has given up delivering.
//
// In this package, "the official clients" are the client libraries of RavenDB. Several subjects
// have two sets of routes: Rookery's own, and RavenDB-compatible routes for the official clients.
// The compatible routes use the term "ongoing task" in a wider sense than the rest of Rookery: it
// also includes subscriptions and backups. Their property MentorNode is the node that should
// preferably own a task, and is unrelated to the mentor of a replica that is catching up.
//
// A worker is a client that consumes a subscription, either from a stream or by polling for
// batches. The stream of a worker has goroutines that send heartbeats and watch the connection.
// Both a stream and a poll for a batch start a goroutine that watches for server shutdown. All of
// these goroutines end with the request. Long-running work, such as a restore, runs as an operation
// (see package operation).
package taskapi
