// Package transfer moves databases into files and out of them.
//
// Start at Export (export.go) and Import (import.go). The files are those of package dump; what their items hold is decided here, and described in
// docs/format/dump.md: each kind of item has a source (documents.go, extensions.go, values.go), which reads it from the database, and a taker (take.go), which makes a command
// of it.
//
// An export reads one state of the database, in visits of about a megabyte, between which it holds nothing that a write would need. An import reads the next batch of items
// while the one before is being committed. So both need the memory of a few batches, however long the file is; only of attachments, a hash and a number each are
// remembered until the end.
//
// A logical backup (backup.go, changed.go) is an export of exactly one state, or of what has changed since another backup. Restore (restore.go) is an import that keeps change
// vectors and leaves nothing out.
//
// Whatever is wrong with one item is a Problem, with its place in the file. As many as the caller allows are collected, then the import stops. A report has a mark,
// up to which all was written, and an import can begin behind it.
//
// An import can be repeated: rows without an ID get the same one each time (ids.go), and what is there already is not written again. A dry run (dry_run.go) goes the same way, but
// looks documents up in place of writing them. findings.go and outcomes.go have what a report says about the file and about its documents.
//
// Export and Import run in the goroutine of their caller; Import has one more, which commits, and waits for it.
package transfer
