// Package iometrics records the disk operations of a storage environment: every write and sync, and
// how long it took.
//
// Start at Recorder (recorder.go). Callers bracket an operation with Begin and Op.Done, and read
// the results with Since and Totals. Each completed operation is an event. Events are kept in a
// ring buffer, in which the newest overwrite the oldest (ring.go). Statistics per kind of
// operation, both cumulative and per minute, count every event (totals.go). Slow operations, which
// take at least Options.SlowAfter, are listed separately; a slow operation that has not ended yet
// is called hanging (slow.go).
//
// A recording (Export, in export.go) is a copy of the events of a database's environments. It is
// stored as an export file, and Timeline (timeline.go) renders it as text.
//
// The package does no I/O on environments, starts no goroutines and reads only the clock that it is
// given. A Recorder's lock is held for only a few memory operations. Readers copy events in small
// batches, so monitoring never makes a commit wait.
package iometrics
