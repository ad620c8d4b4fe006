// Package reduce maintains the results of a map-reduce index incrementally, so that a change costs
// only a few steps however large its group is.
//
// A map turns documents into map results, which this package calls rows. Rows with the same key
// form a group, and a reduce function (Function, or "the function" for short) combines them into
// one result. There are three writers:
//   - RowWriter (row_writer.go) supports any reduce function. It stores the rows of each group in a
//     row tree, whose nodes each cache a partial result (tree.go). The rows are ordered by document
//     number, a sequence number that a document gets when its rows are first stored.
//   - TotalsWriter (totals_writer.go) computes counts and sums, together called totals. These can
//     be undone by subtraction, so it stores no rows, only the contribution of each document.
//   - AggregatesWriter (aggregates.go) also computes averages, minimums and maximums. It is a
//     RowWriter with a built-in function.
//
// Each group has a stored record with its key, its result, and its state: either the root of its
// row tree or its totals. A row tree is not a B+tree of package storage. Records and the nodes of
// row trees are values in the B+tree groupsTree.
//
// All writers buffer a batch. Writer.Flush (writer.go) applies the batch to the B+trees of one
// write transaction in key order, and reports the changed and deleted results. The part of this
// work that differs between the writers is behind the interface aggregator. View (view.go) reads
// results, and Inspector (tree_path.go) shows how a result derives from its rows.
//
// docs/internals/adr/0035-map-reduce.md explains the design. format.go and
// docs/internals/format/reduce.md describe the storage format.
//
// The package knows nothing about stored documents, index definitions or the inverted index that
// searches the results. It takes no locks and starts no goroutines.
package reduce
