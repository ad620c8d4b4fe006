// Package unique maintains the indexes that find documents with equal values in given fields.
//
// An Index follows the change feed of one collection, and is stored with the documents (see
// docs/internals/format/unique.md). Start at Index.Update, which catches up in bounded steps and
// accepts duplicates, and at Index.Enforce, which rejects new ones. key.go defines which values are
// equal.
//
// Every function runs in the transaction that it is given. The package has no goroutines and no
// locks, and keeps no state in memory, so a rollback needs no cleanup.
package unique
