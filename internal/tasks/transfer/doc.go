// Package transfer exports databases to files and imports them.
//
// Start at Export (export.go) and Import (import.go). Package dump defines the file formats. This
// package defines the content of the items, as described in docs/format/dump.md. Each kind of item
// has a source (documents.go, extensions.go, values.go), which reads it from the database, and a
// prepare function (prepare.go), which turns it into a command.
//
// An export reads one snapshot of the database in batches of about a megabyte, and holds nothing
// between batches that a write would need. An import reads the next batch of items while the
// previous one is being committed. Both therefore need memory for only a few batches, regardless of
// the size of the file. The exception is attachments, for each of which a hash and a number are
// kept until the end.
//
// A logical backup (backup.go, incremental.go) is an export of exactly one snapshot, or of the
// changes since another backup. Restore (restore.go) is an import that preserves change vectors and
// skips nothing.
//
// An error in a single item is a Problem, which records its position in the file. An import
// collects as many problems as the caller allows, and then stops. Its report has a marker up to
// which everything was written, and a later import can resume from there.
//
// Imports are repeatable: rows without an ID get the same ID each time (ids.go), and documents that
// are already there are not written again. A dry run (dry_run.go) follows the same path, but looks
// documents up instead of writing them. findings.go and outcomes.go collect what a report says
// about the file and about its documents.
//
// Export and Import run in the caller's goroutine. Import starts one more goroutine, which commits
// the batches, and waits for it before returning.
package transfer
