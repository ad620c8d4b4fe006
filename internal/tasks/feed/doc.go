// Package feed reads the changes of collections for a task that moves between the replicas of a database, and says how far that has come in a position that any of them can take over.
//
// Start at Open and Cursor.Read (cursor.go); position.go says what a position promises, and survey.go why a cursor may promise it. A Follower keeps the other replicas ready to take over, and
// holds tombstones back. steps.go merges collections, and parts.go has counters and time series. docs/format/position.md has the encoding, and docs/adr/0078-positions-that-move.md the argument.
//
// It knows nothing of queries, workers or the cluster's log: the caller saves the position.
//
// Goroutines: a Cursor has one while it looks through a long backlog, a Follower has one. Locks: Cursor.surveying before Cursor.mu.
package feed
