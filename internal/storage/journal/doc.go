// Package journal manages the write-ahead log of one storage environment. The log is stored in a
// sequence of numbered files, each of which is called a journal. The package appends transactions
// to the log, replays them, and recycles the files.
//
// Start at Log.Append (log.go) and Replay (replay.go). format.go and
// docs/internals/format/journal.md describe the record format. For backups, a Follower (follow.go)
// reads the records of a live log, and a Rebuilder (rebuild.go) turns such records back into files.
//
// A record holds one transaction: a header, followed by a diff against the previous version of each
// page that the transaction modified (change.go, diff.go). The successor of a record is the record
// that has the next transaction ID and stores its hash. A record is durable when Append returns.
// That takes a single write, because it overwrites blocks that already exist: files are filled with
// zeros, or recycled, before they are needed (pool.go).
//
// When the caller no longer needs the records in a file, it retires the file. A retired file is
// either deleted or kept as a spare, which is later recycled: renamed, and overwritten with new
// records.
//
// To this package, a page is only a page number and PageBytes opaque bytes, and a run is a range of
// consecutive pages. The package leaves failure handling to the caller. Log.Append says after which
// errors the log may still be used.
//
// The only lock is pool.mu, which is not held during file operations. Only Replay starts
// goroutines, to apply one record while it reads the next.
package journal
