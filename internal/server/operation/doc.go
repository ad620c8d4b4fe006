// Package operation tracks long-running operations, which one request starts and later requests
// poll.
//
// Start at Registry.Start (registry.go). An operation has an ID and runs in its own goroutine, or
// with Registry.Run in the goroutine of a request. It reports its progress, and ends with a result
// or an error. Callers observe it as a Status (status.go). Finished operations are retained for a
// limited time.
//
// An ID can be issued before its operation starts (Reserve, StartWithID), because clients first
// request an ID and then send it with the work. IDs start at the registry's creation time in
// milliseconds, modulo about twelve days, so an ID from before a restart is very unlikely to match
// a later operation. A file covers IDs that are issued faster than the clock runs (idSequence).
//
// Registry.Subscribe (watch.go) subscribes to notifications about the operations of a database.
//
// The package knows nothing about the work itself or about HTTP. Progress and results are opaque
// values, interpreted only by the code that started the operation. They must not be modified once
// they are reported.
package operation
