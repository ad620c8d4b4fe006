// Package archive defines the format of everything that a backup stores in a target: names,
// manifests, parts (files of pages), log files and streams.
//
// Start at Manifest (manifest.go), which describes one backup, and List (catalog.go), which returns
// the contents of a target. The byte layouts are in format.go, and are documented in
// docs/format/backup.md.
//
// A file is written once and never changed. The manifest is written last, and has the size and
// SHA-256 of each file of its backup; without the manifest the backup does not exist. Log files
// have no manifest. Their names carry everything that planning a restore needs, so one listing is
// enough.
//
// Everything read from a target is validated before use: no name can escape its folder, no length
// is trusted, and a file that differs from what was written yields a *DamagedError with its name.
//
// The package does not decide what to restore or delete; package plan does. It has no locks, and
// only List and ListOwn start goroutines, which end before they return.
package archive
