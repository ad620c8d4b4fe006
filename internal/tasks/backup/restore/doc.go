// Package restore reads backups: it finds the backup that a request refers to, and turns a snapshot
// and its log into the files of a database.
//
// Start at Open (location.go), which lists the Location that a Source refers to, and at Files
// (files.go). exports.go handles folders of export files without manifests. Pins (pins.go) records
// the backups that are being read, so that retention does not delete them.
//
// A restore has no recovery code of its own: Files only writes pages and journal records, and
// storage.Open recovers them to a consistent state, as after a power cut. The package does not use
// the cluster; the server turns the files into a database.
//
// Files starts one goroutine for the log and up to concurrentFetchesMax goroutines for the parts,
// and waits for them.
package restore
