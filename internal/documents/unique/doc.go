// Package unique maintains the indexes that find documents with equal values in given fields.
//
// An Index follows the change feed of one collection, and is stored with the documents (see
// docs/internals/format/unique.md). Start at Updater.Update, which builds an index or catches up in
// bounded steps and accepts duplicates, and at Index.Enforce, which rejects new ones. key.go defines
// which values are equal.
//
// The methods of Index run in the transaction that they are given, and keep no state in memory, so a
// rollback needs no cleanup. An Updater keeps the sorted runs of its builds, and takes its lock before
// any transaction. The package has no goroutines.
package unique
