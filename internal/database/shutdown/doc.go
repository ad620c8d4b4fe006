// Package shutdown records whether a database was closed cleanly, in a form that a copy of its
// files does not inherit.
//
// A replica whose files were replaced by older ones must not reuse its etags, and it cannot always
// ask the databases that have seen them (docs/internals/adr/0106). The marker file of this package
// reveals most such replacements without asking:
//
//   - The marker is empty while the database is open, so a snapshot of a running server looks like
//     a crash.
//   - After a clean shutdown, the marker holds the identity of the data file (vfs.Info.Identity),
//     which changes when the file is copied or the machine is restarted.
//
// The owner of a database calls [IsClean] before it opens the database, [MarkOpen] before the first
// write, and [MarkClean] after it has closed the database. The package has no goroutines or locks.
package shutdown
