// Package browse reads a restore point without restoring it, and recovers individual documents from
// it.
//
// Start at Open. The data file of a snapshot is never copied. Instead, a virtual file system
// (remote_fs.go) fetches the frames that the storage engine reads (page_reader.go), and keeps the
// pages that journal recovery writes in a scratch file. Reading one document therefore costs a few
// range requests, plus the log between the snapshot and the restore point. A logical backup has no
// index, so it is read from start to end, and the selected documents go into a scratch database.
//
// Recover (recover.go) writes documents from a restore point into a live database, as new versions.
//
// Lock order: remoteFS.mu, then pageReader.mu.
package browse
