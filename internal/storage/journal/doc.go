// Package journal manages the write-ahead log of one storage environment. It appends transactions,
// replays them, and recycles the journal files that hold them.
//
// Start at Log.Append (log.go) and Replay (replay.go). format.go and docs/format/journal.md
// describe the record format.
//
// A record holds one transaction: a header, followed by a diff against the previous version of each
// page that the transaction modified (change.go, diff.go). A record is durable when Append returns.
// That takes a single write, because it overwrites blocks that already exist: files are filled with
// zeros, or recycled, before they are needed (pool.go).
//
// The package sees pages only as page numbers and runs of PageBytes bytes. It leaves failure
// handling to the caller, which must not append again after an error from Append, unless the error
// came from creating a file and is transient according to vfs.IsTransient.
//
// The only lock is pool.mu, which is not held during file operations. The only goroutines are those
// of Replay, which applies one record while it reads the next.
package journal
