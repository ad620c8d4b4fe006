// Package restore reads backups: it finds the backup that a request refers to, and turns a snapshot
// and its log into the files of a database. Package archive defines the terms for the files of a
// backup, such as manifest, part and log file.
//
// Start at Open (location.go). It takes a Source, which is the user's description of what to
// restore, and returns a Location: the opened target (a folder, a bucket or the like) with a
// listing of its backups. Then see Copy (files.go). exports.go handles folders of export files
// without manifests. Pins (pins.go) records the backups that are being read, so that retention,
// which deletes old backups, spares them.
//
// A restore has no recovery code of its own: Copy only writes pages and journal records, and
// storage.Open recovers them to a consistent state, as after a power cut. The package does not use
// the cluster; the server turns the files into a database.
//
// Copy starts one goroutine for the log and up to concurrentFetchesMax goroutines for the parts,
// and waits for them.
package restore
