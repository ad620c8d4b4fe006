// Package archive is the format of everything that a backup stores in a target: names, manifests, parts of pages, log files and streams.
//
// Start at Manifest (manifest.go), which describes one backup, and List (catalog.go), which says what a target holds. The bytes are
// in format.go and, for readers of files, in docs/format/backup.md.
//
// A file is written once and never changed. The manifest is written last and has the size and SHA-256 of each file of its backup:
// without it there is no backup. Log files have no manifest. Their names say all that a plan needs, so one listing finds them.
//
// Whatever comes from a target is checked before it is used: no name leads out of its folder, no length is trusted, and a file that
// is not what was written gives a *DamagedError with its name.
//
// The package decides nothing about what to restore or delete; package plan does.
package archive
