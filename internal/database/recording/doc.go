// Package recording defines the file format in which a database's write commands are recorded, so
// that they can be replayed elsewhere.
//
// Start at AppendEntry (entry.go) and Reader (reader.go). The byte layout is in format.go and
// docs/internals/format/recording.md.
//
// To this package, a command is a kind and a list of fields. Package database defines what the
// fields mean and how to run them. This package opens no files and takes no locks.
package recording
