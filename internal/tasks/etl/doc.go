// Package etl runs ETL tasks: it reads changes, has scripts make rows of them, and loads those into other systems.
//
// Start at Runner.Run (runner.go). Each transform has a worker (worker.go), which holds one session after the other (session.go): a connection and a cursor, until something fails. In a session the reader
// (reader.go, retries.go) prepares one batch while the loader (loader.go) sends the one before. Documents that fail become dead letters (letters.go), and health.go says when they are too many.
// progress.go has what is saved, and try.go the dry run. See docs/adr/0098-etl-tasks.md.
//
// It knows no destination but through package load, and nothing of the cluster but Hold.
//
// Goroutines: one for each transform; in a session one more reads, and one makes the current call to the destination. Only that last one can outlive Run, if a driver ignores its context.
// Locks: pass.mu and Runner.mu, never both.
package etl
