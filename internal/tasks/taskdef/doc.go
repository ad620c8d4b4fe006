// Package taskdef handles the JSON in which official clients, database records and exports define
// ongoing tasks: ETL, queue sinks and external replication.
//
// Start at Parse and JSON (task.go). The package interprets only the properties that all kinds
// share, and preserves the others unchanged.
package taskdef
