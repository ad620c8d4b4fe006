// Package browse reads a restore point without restoring it, and recovers individual documents from
// it. A restore point is a past state of a database that the backups in a target (a folder, a
// bucket or the like) can reproduce; see package plan.
//
// Start at Open. The data file of a snapshot (a backup of pages) is never copied. Instead, a
// virtual file system (remote_fs.go) fetches pages from the target as the storage engine reads
// them, in the frames in which package archive stores them (page_reader.go). The pages that the
// engine writes while it replays the backup's log go into a scratch file. Reading one document
// therefore costs a few range requests, plus the log between the snapshot and the restore point. A
// logical backup (an export) allows no random access, so it is read from start to end, and the
// selected documents go into a scratch database.
//
// Recover (recover.go) writes documents from a restore point into a running database, as new
// versions. That database and its documents are called live.
//
// No lock is held during a request to the target. Readers that need the same frame share one
// request, and other readers do not wait for it.
package browse
