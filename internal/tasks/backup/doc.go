// Package backup writes the backups of one task into its targets: snapshots, logical backups and the continuous log.
//
// Start at Runner.Backup (backup.go), then snapshot.go; and at Runner.Ship (ship.go), then shipper.go. The packages below have the files
// (archive), what can be restored and removed (plan), the places (target) and the way back (restore, verify). A Runner knows no schedule, no HTTP
// and no ownership: whoever holds the task calls it.
//
// The targets are the truth. Each backup, and each start of the log, begins with a listing, and builds only on what it finds there and what the
// database is known to have passed through. The small file beside the database (memory.go) saves work; without it a new timeline begins.
//
// Goroutines: a backup packs in its caller's, and starts one for each file and target, of two files at a time. Ship has one for each target, one
// that makes the backups which the log needs, and watches the clock in its caller's. A call of a target runs in one of its own (watchdog.go).
//
// Locks, in their order: Runner.turn (one backup or drill at a time), shipper.turn, Runner.saving, Runner.mu.
package backup
