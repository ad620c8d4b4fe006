// Package restore reads backups: it finds the one that a request means, and turns a snapshot and its log into the files of a database.
//
// Start at Open (backup.go), which lists a Source, and at Files (files.go). A folder of export files that has no manifests is in exports.go.
// Pins (pins.go) records the backups that are being read, for retention.
//
// There is no second way to recover: Files only writes pages and journal records, and storage.Open makes one state of them, as after a
// power cut. The package knows nothing of the cluster. Making a database of the files is the server's work.
package restore
