// Package backup writes the backups of one task to its targets: snapshots, logical backups and the
// continuous log.
//
// Start at Runner.Backup (backup.go) and then snapshot.go; for the continuous log, start at
// Runner.Ship (ship.go) and then shipper.go. Other packages define the file format (archive),
// decide what can be restored or deleted (plan), access the targets (objstore), and read backups
// back (restore, verify). A Runner knows nothing of schedules, HTTP or task ownership: the node
// that owns the task calls it.
//
// A chain is a full backup and the incremental backups that build on it. A timeline is one unbroken
// history of the database's commits; a new one begins with a full backup. A drill is a test
// restore.
//
// The targets are the source of truth. Every backup, and every start of log shipping, begins by
// listing the target, and builds only on files that it finds there and that belong to the
// database's own history. The small state file next to the database (task_state.go) only saves
// work: if it is lost, a new timeline begins.
//
// Goroutines: a backup compresses and encrypts in the caller's goroutine, and starts one goroutine
// per file and target, with at most two files in flight. Ship starts one goroutine per target and
// one that takes the backups which the log needs, and keeps the status current in the caller's
// goroutine. Each call to a target runs in its own goroutine (watchdog.go).
//
// Lock order: Runner.runMu (one backup or drill at a time), shipper.shipMu, Runner.saveMu,
// Runner.mu.
package backup
