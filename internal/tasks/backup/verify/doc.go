// Package verify finds out whether backups can be restored.
//
// Files (files.go) reads the stored files and compares them with their hashes. Drill (drill.go) restores a backup aside, checks it, and
// compares it with the running database: row by row for a snapshot (rows.go), item by item for a logical backup (items.go).
//
// The running database is read in short visits, without a long snapshot. What was written after the backup has a later etag. So all that
// the database has up to the backup's last etag must be in the restored copy, and equal. What has changed since cannot be compared; it
// is counted, and nothing is claimed of it.
//
// A difference is named by its etag, not by a document or its ID, since the database may be encrypted.
package verify
