// Package index keeps the indexes of one database: their definitions, one loop that follows the documents for each, and which of them answers what.
//
// Start at Set.Follow (follow.go), which makes the indexes those that the record of a database has; at Set.Find (find.go) for the automatic index that answers a query;
// and at Index.Read (read.go) for what an index knows. What an index does is Index.run (index.go): a batch (batch.go) reads what was written since the last one on a snapshot of
// the documents, has it mapped, and commits rows and progress in one transaction of the index's own environment. Killed anywhere, it repeats a batch.
//
// The loop sleeps until Ring tells that something was written in its collections. That is a hint; the etags in progress.go are the truth.
//
// Instead of documents, maps may be given counters or segments of time series (parts.go). They may look at other documents (references.go) and at values of the cluster (exchange.go), and are
// run again when these change. Results of a reduce can be documents themselves (output.go, lists.go).
//
// Fields that no document has stay out of auto-indexes (absent.go), or get one that only this node has, for a while (provisional.go).
//
// What an index still needs of what tells of deletes is in follower.go: the rest may go.
//
// For people who look inside: history.go tells what the last batches did, trial.go makes an index of some documents, in memory, to see what a definition makes of them. aside.go
// makes such an index for queries of a snapshot, when documents were written since.
//
// When a definition changes, the index goes on to answer while another is built beside it, in a directory of its own (directory.go), and takes its place when it has all documents.
//
// Goroutines: one for each index, which waits for its bell, and one for the set, which waits for an index that has all documents for the first time. Close ends and waits for them.
// Locks: Set.changing is held while indexes are opened and closed, so also while a loop ends: loops never take it. Index.mu is below it, and held for a moment.
package index
