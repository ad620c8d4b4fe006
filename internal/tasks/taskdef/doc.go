// Package taskdef has the JSON in which official clients, records and exports define ongoing tasks: ETL, queue sinks and external replication.
//
// Start at Parse and JSON (task.go). It knows only what all kinds have, and keeps the other members as they are.
package taskdef
