// Package taskapi serves the HTTP routes for backups and restores, ETL, queue sinks, replication,
// subscriptions, definition files, import and export, recordings of write commands, and sample
// data.
//
// Start at Routes. Each route names its handler, and the handlers are grouped into files by
// subject. Several subjects have two sets of routes: Rookery's own, and those that the official
// clients expect, which are the client libraries of RavenDB. deadLetterHandler serves the dead
// letters of subscriptions, ETL tasks and queue sinks: the items that a task has given up
// delivering.
//
// A worker is a client that consumes a subscription, either from a stream or by polling for
// batches. The stream of a worker has goroutines that send heartbeats and watch the connection.
// Both a stream and a poll for a batch start a goroutine that watches for server shutdown. All of
// them end with the request. Long-running work runs as an operation of the server.
package taskapi
