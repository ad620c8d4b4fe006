// Package taskdef handles the JSON in which clients, database records and exports define ongoing
// tasks: ETL, queue sinks and external replication. The format comes from RavenDB's client
// libraries, which are called the official clients.
//
// Start at Parse and JSON (task.go). The package interprets only the properties that all kinds
// share, and preserves the others unchanged.
package taskdef
