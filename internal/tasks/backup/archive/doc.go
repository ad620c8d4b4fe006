// Package archive defines the format of everything that a backup stores in a target (a folder, a
// bucket or the like; see objstore.Target), and the names of those files.
//
// A backup is either a snapshot, which copies the pages of a database, or a logical backup, which
// exports its documents. A chain is a full backup and the incremental backups that build on it;
// they share a folder. A task may also ship (upload) the database's journal records continuously.
// That is the shipped log, and it has a folder for each Timeline. There are these kinds of files:
//
//   - A manifest describes one backup. Manifests and timeline files are JSON, and are together
//     called metadata files.
//   - A part holds pages of a snapshot.
//   - A log file holds journal records. It belongs either to a snapshot, whose pages it makes
//     consistent (Environment.Tail), or to the shipped log.
//   - A stream holds the export of a logical backup, or cluster data: the database's record,
//     compare-exchange values and identities (see package clusterdata).
//
// To pack a file is to split it into checksummed frames that are compressed and encrypted as a
// Packing specifies.
//
// Start at Manifest (manifest.go), which describes one backup, and List (catalog.go), which returns
// the contents of a target. The byte layouts are in format.go, and are documented in
// docs/internals/format/backup.md.
//
// A file is written once and never changed. The manifest is written last, and records the size and
// SHA-256 of each file of its backup; without the manifest the backup does not exist. The files of
// the shipped log have no manifest. Their names carry everything that planning a restore needs, so
// one listing is enough.
//
// Everything read from a target is validated before use: no name can escape its folder, no length
// is trusted, and a file that differs from what was written yields a *DamagedError with its name.
//
// The package does not decide what to restore or delete; package plan does. It has no locks, and
// only List and ListOwn start goroutines, which end before they return.
package archive
