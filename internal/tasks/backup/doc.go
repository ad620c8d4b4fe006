// Package backup writes the backups of one task to its targets: snapshots, logical backups and the
// continuous log.
//
// Start at Runner.Backup (backup.go) and then snapshot.go; for the continuous log, start at
// Runner.Ship (ship.go) and then shipper.go. Other packages define the file format (archive),
// decide what can be restored or deleted (plan), access the targets (objstore), and read backups
// back (restore, verify). A Runner knows nothing of schedules, HTTP or task ownership: the node
// that owns the task calls it.
//
// The package uses these terms:
//   - A target is a place that stores the files, such as a folder or a bucket. If it supports
//     object lock, it refuses to delete a file before a given time.
//   - A snapshot is a backup that copies the pages of the database, and a logical backup exports
//     its documents. The last file of either is the manifest, which lists the other files. A
//     one-time backup belongs to no stored task, and builds on nothing.
//   - A snapshot stores its pages in files called parts. It copies in rounds, each of which takes
//     the pages that changed during the previous one. A draft records the progress of an unfinished
//     snapshot, so that it can be resumed.
//   - A targetUpload is one target's share of a whole backup, not the transfer of one file.
//     Variables named up and uploads have this type. A spool buffers a file until it is uploaded.
//   - Cluster data is the database's part of the cluster state: its record, compare-exchange values
//     and identities.
//   - A chain is a full backup and the incremental backups that build on it. A timeline is one
//     unbroken history of the database's commits; a new one begins with a full backup.
//   - The continuous log, or just the log, consists of the database's journal records, which are
//     shipped (uploaded) as log files soon after they are committed, by one shipper per target. A
//     restore replays them on top of a snapshot.
//   - A target's base backup is its newest backup in the timeline, if the chain is intact. The log
//     and the next incremental backup build on it.
//   - A restore point is a state of the database that can be restored from a target. A gap is a
//     period whose commits cannot be restored from it. The safe point is the newest commit that
//     can.
//   - A hold makes the database retain journals or tombstones until they are backed up.
//   - Retention deletes from a target the files that the task's retention rule no longer keeps.
//   - A drill is a test restore.
//
// The targets are the source of truth. Every backup, and every start of log shipping, begins by
// listing the target, and builds only on files that it finds there and that belong to the
// database's own history. The small state file next to the database (task_state.go) only saves
// work: if it is lost, a new timeline begins.
//
// Goroutines: a backup compresses and encrypts in the caller's goroutine, and starts one goroutine
// per file and target, with at most two files in flight. Ship starts one goroutine per target, and
// one that takes a new base backup whenever the log needs one; it keeps the status current in the
// caller's goroutine. Each call to a target runs in its own goroutine (watchdog.go).
//
// Lock order: Runner.runMu (one backup or drill at a time), shipper.shipMu, Runner.saveMu,
// Runner.mu.
package backup
