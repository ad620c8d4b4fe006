// Package values keeps what databases have in the cluster: compare-exchange values, identities, and cluster-wide transactions.
//
// Start at Command (command.go) and at Writer.Run (writer.go), which applies one to rows, once for each log entry. Reader (view.go)
// reads them beside it.
//
// They may be many, so they are rows in the environment of the log and no part of the State. A cluster-wide transaction
// (transaction.go) is such a command: its documents wait in rows for the databases to take them.
//
// RestoreGuards (guard.go) writes the atomic guards of documents that come from elsewhere. A Recorder
// (recorder.go) keeps recent changes in memory for a continuous backup.
//
// What belongs to an encrypted database is sealed before it enters the log (sealing.go), and opened by who reads it; Run needs
// no key. docs/format/cluster-values.md has the bytes.
package values
