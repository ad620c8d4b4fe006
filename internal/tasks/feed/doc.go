// Package feed reads the changes of collections for a task that can move between the replicas of a
// database, such as a subscription or an ETL task. It records the task's progress as a position
// from which any replica can resume.
//
// Etags are local to a replica, and replicas receive writes in different orders, so a position
// describes the handled document versions by their change vectors. It consists mainly of cuts, each
// of which covers all versions contained in one change vector, and of a list of individual versions
// that no cut covers yet.
//
// Start at Open and Cursor.Read (cursor.go). position.go defines what a position guarantees, and
// safe_position.go explains how a cursor computes a cut that is safe to save. A Follower keeps the
// other replicas ready to take over, and retains the tombstones that a task still needs. steps.go
// merges several collections, and parts.go adds counters and time series. The encoding is in
// docs/format/position.md, and the rationale in docs/adr/0078-positions-that-move.md.
//
// The package does not depend on queries, workers or the Raft log: the caller saves the position.
//
// A Cursor runs one goroutine while it scans a long backlog, and a Follower always runs one. The
// lock order is Cursor.scanMu, then Cursor.mu.
package feed
