// Package executor runs queries, changes by query and commands that need the cluster's values on an open database, for whoever asks: the HTTP API,
// and tasks that work by themselves.
//
// Start at Executor (executor.go), of which a server has one. A caller needs nothing else:
//
//   - Query (query.go) plans a question. Run chooses the index that answers, has one made where there is none, waits for it (choice.go), and gives the rows one by one, from
//     a snapshot of that index and a newer one of the documents (opened.go). Fields that no document has stay out of the index (absent.go).
//   - Update and Delete (change.go) change all documents that a query finds, and tell how far they are.
//   - Do (ids.go) runs a command, and completes ids such as users| before.
//   - Values (values.go) reads compare-exchange values, as scripts, queries and indexes do. InCluster (in_cluster.go) has the rest of what the cluster keeps for a database.
//
// It decides nothing by itself: what the whole cluster has to agree to goes through Node. It knows nothing of how a question came or how its answer is written, and keeps
// nothing between calls but the list of queries that run. Its goroutines are those of a Change, which end before Run does.
package executor
