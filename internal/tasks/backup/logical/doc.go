// Package logical writes and restores logical backups: export files that hold exactly one state of
// a database, or the changes since an earlier state. A chain is the file of a full backup, followed
// by the files of the incremental backups that build on it.
//
// Start at Write (write.go) and Restore (restore.go). Package transfer defines the contents of the
// files. This package adds two things that an export of a live database needs. A hold keeps
// tombstones from being purged until the next backup includes them (hold.go). And if the database
// changes so fast that it cannot keep the old pages for the export's read transaction, Write copies
// the database's files to a temporary directory, and exports that scratch copy instead
// (scratch.go). docs/internals/adr/0087-logical-backups.md has the reasons.
//
// The package does not deal with targets, encryption or manifests.
package logical
