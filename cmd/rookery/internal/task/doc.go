// Package task implements the commands for the tasks of a database: backups and restores,
// subscriptions, ETL, queue sinks, replication, and their connection strings.
//
// Start at [Commands]. Each kind of task is in a file that is named after it. Subscriptions, ETL
// tasks and queue sinks share the commands in dead_letters.go; a dead letter is the record of a
// document or message that a task failed to process and has set aside. The backup commands call a
// backup task a schedule.
//
// Only "subscribe" starts goroutines: one checks whether its standard output has been closed, and
// others write to that output, so that a closed or blocked pipe cannot keep the command from
// stopping. There is no lock order to observe.
package task
