// Package task implements the commands for the tasks of a database: backups and restores,
// subscriptions, ETL, queue sinks, replication, and their connection strings.
//
// Start at [Commands]. Each kind of task is in a file that is named after it. Subscriptions, ETL
// tasks and queue sinks share the dead-letter commands in dead_letters.go.
//
// Only "subscribe" starts goroutines: it watches and writes its output in the background, so that a
// closed or blocked pipe cannot keep it from stopping. There is no lock order to observe.
package task
