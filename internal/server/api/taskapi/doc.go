// Package taskapi serves the HTTP routes for backups, ETL, queue sinks, replication, subscriptions,
// import and export.
//
// Start at Routes. Each route names its handler, and the handlers are grouped into files by
// subject. deadLetterHandler serves the dead letters of subscriptions, ETL tasks and queue sinks.
//
// The stream of a subscription worker has goroutines that send heartbeats and watch the connection.
// Both a stream and a poll for a batch start a goroutine that watches for server shutdown. All of
// them end with the request. Long-running work runs as an operation of the server.
package taskapi
