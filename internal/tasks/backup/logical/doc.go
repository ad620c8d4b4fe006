// Package logical writes and restores logical backups: export files that hold exactly one state of
// a database, or the changes since an earlier state.
//
// Start at Write (write.go) and Restore (restore.go). Package transfer defines the contents of the
// files. This package adds two things that an export of a live database needs. Tombstones are
// retained until the next backup has them (hold.go). If the database changes too fast for a
// snapshot to be kept in memory, the export reads a scratch copy instead (scratch.go).
// docs/adr/0087-logical-backups.md has the reasons.
//
// The package does not deal with targets, encryption or manifests.
package logical
