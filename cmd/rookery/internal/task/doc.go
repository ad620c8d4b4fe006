// Package task implements the commands for the tasks of a database: backups and restores,
// subscriptions, ETL, queue sinks, replication, and their connection strings.
//
// Start at [Commands]; each kind of task has a file of its name. Subscriptions, ETL tasks and queue
// sinks share the dead-letter commands in dead_letters.go.
//
// Only "subscribe" starts goroutines: it watches and writes its output in the background, so that a
// closed or blocked pipe cannot keep it from stopping. There is no lock order to observe.
package task
