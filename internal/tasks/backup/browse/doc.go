// Package browse reads a restore point without restoring it, and brings single documents back from there.
//
// Start at Open. The data file of a snapshot is never copied: a remote file system (remote.go) fetches the frames that the storage engine
// asks for (pages.go), and keeps what recovery writes in a scratch file. So a document costs a few range requests, and the log
// between the snapshot and the point. A logical backup has no index to look things up in: it is read through, and what is wanted
// goes into a scratch database.
//
// Recover (recover.go) writes documents of such a point into a live database, as new versions.
package browse
