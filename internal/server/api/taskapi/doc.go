// Package taskapi serves the HTTP routes for backups, ETL, queue sinks, replication, subscriptions,
// import and export.
//
// Start at Routes. Each row names its handler, which is in the file of its subject.
// deadLetterHandler serves the dead letters of subscriptions, ETL tasks and queue sinks.
//
// The stream of a subscription worker has goroutines that send heartbeats and watch the connection.
// They end with the request. A poll for a batch can start one more. Long-running work runs as an
// operation of the server.
package taskapi
