// Package verify checks that backups can be restored.
//
// Files (files.go) reads the stored files and compares them with their hashes. Drill (drill.go)
// restores a backup to a scratch directory, checks it, and compares it with the running database:
// row by row for a snapshot (rows.go), and item by item for a logical backup (items.go).
//
// The running database is read in short transactions, without a long-lived snapshot. That works
// because everything written after the backup has a later etag: every row that the database has up
// to the backup's last etag must exist in the restored copy, and be equal. Rows that have changed
// since cannot be compared, and are only counted.
//
// A difference is identified by its etag, never by a document or its ID, since the database may be
// encrypted.
package verify
