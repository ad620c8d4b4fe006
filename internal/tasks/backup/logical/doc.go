// Package logical writes and restores logical backups: export files that hold exactly one state of a database, or what has changed since an earlier one.
//
// Start at Write (write.go) and Restore (restore.go). What is in the files is package transfer's affair. Here is what it needs of a database that goes on working: tombstones stay
// until the next backup has them (hold.go), and a state that cannot be kept in memory is read from a scratch copy (scratch.go). docs/adr/0087-logical-backups.md says why.
//
// The package knows no targets, no encryption and no manifests.
package logical
