// Package values stores the cluster-wide data of databases:
//   - compare-exchange values, which are key-value pairs that change only if the caller names their
//     current index: the index of the Raft log entry that last wrote the value;
//   - identities, which are counters from which document IDs are generated;
//   - cluster-wide transactions, which write documents and compare-exchange values atomically.
//
// Start at Command (command.go) and at Writer.Apply (writer.go), which applies a command to the
// Store, once per log entry. A Reader (view.go) reads the store concurrently.
//
// There can be many values, so they are stored in the storage environment of the Raft log, and are
// not part of the in-memory state.State. A cluster-wide transaction (transaction.go) is one of the
// commands. Its documents stay in the store until every replica of the database has applied them.
//
// The write sets of strict databases (strict.go) are stored and confirmed like such transactions.
// They also carry the cluster-wide transactions of those databases (strict_transaction.go).
//
// An atomic guard is a compare-exchange value that records which cluster-wide transaction last
// wrote a document, so that conflicting transactions are detected. A document that was restored
// from a backup or imported may need a guard although no transaction in this cluster's log has
// written it; RestoreGuards (guard.go) writes such guards. A Recorder (recorder.go) keeps recent
// changes in memory for a continuous backup.
//
// The data of an encrypted database is sealed (encrypted) before it enters the log, and opened
// (decrypted) by its reader, so Writer.Apply needs no key; see sealing.go.
// docs/internals/format/cluster-values.md describes the stored format.
//
// Only the Raft loop uses the Store and its Writers. The mutexes of changeTracker and Recorder are
// never held together.
package values
