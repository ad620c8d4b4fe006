// Package transfer exports databases to files and imports them.
//
// Start at Export (export.go) and Import (import.go). Package dump defines the file formats. A file
// is a sequence of items, such as documents, counters or index definitions. A dump can hold every
// kind of item; a plain file (JSON, JSON Lines or CSV) holds only documents. The data of an
// attachment (its content, or blob) is a separate item, to which documents refer by hash.
//
// This package defines the JSON of the items, as described in docs/internals/format/dump.md. Each
// kind of item has a source (documents.go, extensions.go, values.go), which reads it from the
// database, and a prepare function (prepare.go), which turns it into a command.
//
// An export reads one snapshot of the database in batches of about a megabyte. Between batches it
// cannot block writes: if they need the memory that the snapshot occupies, the export continues on
// a newer snapshot (see database.LongRead). An import reads the next batch of items while the
// previous one is being committed. Both therefore need memory for only a few batches, regardless of
// the size of the file. One exception is attachments: the hash of each blob, and in an import also
// the number under which its data is stored (blob.Number), is kept until the end. So are hashes of
// document IDs, which keep the extensions of one document from changing another with the same ID
// (skipped_documents.go, extension_guard.go).
//
// A logical backup (backup.go, incremental.go) is an export of exactly one snapshot, or of the
// changes since another backup. A full backup and the incremental backups that build on it form a
// chain. Restore (restore.go) is an import that preserves change vectors and skips nothing.
//
// An error in a single item is a Problem, which records its position in the file. An import
// collects as many problems as the caller allows, and then stops. Its report has a marker
// (dump.Mark), which is the place in the file up to which everything was written. A later import
// can resume from there.
//
// Imports are repeatable: rows without an ID get the same ID each time (ids.go), and documents that
// are already there are not written again. A dry run (dry_run.go) follows the same path, but looks
// documents up instead of writing them. findings.go and outcomes.go collect what a report says
// about the file and about its documents.
//
// Export and Import run in the caller's goroutine. In an import, that goroutine reads the file, and
// is called the reading goroutine. Import starts one more goroutine, the committer (committer.go),
// which writes the batches, and waits for it before returning.
package transfer
