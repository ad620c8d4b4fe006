// Package errorfs wraps a file system in order to inject errors into selected operations.
//
// Start at [FS], and at [Nth] and [From], the most common rules. Every operation, including reads,
// is counted and passed to the current [Rule] before it runs. If the rule returns an error, the
// operation fails with that error and does not run. For example, a failed Sync leaves the data
// unsynced in the underlying file system.
//
// A [*PartialError] lets a read or write transfer some bytes before it fails, and a [*WaitError]
// blocks an operation.
package errorfs
