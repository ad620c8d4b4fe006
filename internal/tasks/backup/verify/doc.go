// Package verify checks that backups can be restored. Package backup defines the terms that it
// uses, such as target, manifest, cluster data and the shipped log.
//
// Files (files.go) reads the stored files and compares them with their hashes. Drill (drill.go)
// restores a backup to a scratch directory, checks this copy, and compares it with the running
// database. A snapshot backup, which holds the database's pages, is compared row by row (rows.go).
// A logical backup is an export whose restored rows have different etags, so it is compared item by
// item (items.go): each document, revision, counter and so on is looked up by its ID or name.
//
// The running database is read in many short transactions, not in one long one. That works because
// everything written after the backup has a later etag: every row of the database up to the
// backup's last etag must exist in the restored copy, and be equal. Rows that have changed since
// cannot be compared, and are only counted.
//
// An error identifies a difference by its etag, and never quotes a document or its ID, since the
// database may be encrypted.
package verify
