// Package logical writes and restores logical backups: export files that hold exactly one state of
// a database, or the changes since an earlier state.
//
// Start at Write (write.go) and Restore (restore.go). Package transfer defines the contents of the
// files. This package adds what is needed to export a database that is in use: tombstones are
// retained until the next backup has them (hold.go), and a state that cannot be kept in memory is
// read from a scratch copy (scratch.go). docs/adr/0087-logical-backups.md has the reasons.
//
// The package knows nothing of targets, encryption or manifests.
package logical
