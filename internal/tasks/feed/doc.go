// Package feed reads the changes of collections for a task that can move between the replicas of a
// database, such as a subscription or an ETL task. It records the task's progress as a position
// from which any replica can resume.
//
// Etags are local to a replica, and replicas receive writes in different orders, so a position
// describes the handled document versions by their change vectors. The package uses these terms:
//
//   - A row is an entry of a replica's change feed, such as the current version of a document or
//     its deletion. A step is a row that has not been decoded yet.
//   - The consumer is the code that a cursor yields rows to. (A database.Consumer is something
//     else: a named record that retains tombstones.) A version is handled once the consumer has
//     called Done for its row. A row is pending if the task still has to receive it.
//   - A row is open from the time that a cursor yields it until the consumer closes it with Done or
//     Drop. A replica's closed etag is the local etag up to which it has no open or pending row.
//   - A vector contains a version if each entry of the version's change vector is at most the
//     vector's entry for the same replica.
//   - A cut, as in a consistent cut of a distributed history, is a change vector with a list of
//     exceptions. It covers every version that its vector contains, other than the exceptions. A
//     covered version need not be delivered again.
//   - A listed version is a handled version that no cut covers yet, and that the position therefore
//     lists individually.
//   - A straggler is a pending row whose vector is much older than the vectors of the rows before
//     it. A cut makes it an exception, because lowering the cut's vector to exclude the straggler
//     would exclude many handled rows too.
//   - A departure is the row of a document that has moved to another collection. The consumer sees
//     it as a delete.
//   - A bookmark is a local etag up to which a replica knows that the position has no pending rows.
//   - A replica's known vector holds, for each writing replica, the etag up to which this replica
//     has all its writes, without gaps. A write that a later one has replaced counts as present.
//   - A write is relayed if a replica receives it from a replica other than the one that made it.
//   - Another replica is live if it is connected, and can be expected to receive new writes soon.
//
// Start at Open and Cursor.Read (cursor.go). position.go defines what a position guarantees, and
// safe_position.go explains how a cursor computes a cut that is safe to save. A Follower keeps the
// other replicas ready to take over, and retains the tombstones that a task still needs. steps.go
// merges several collections, and extensions.go adds counters and time series. A Scanner
// (shortlist.go) reads new rows once for many cursors, which then skip most. The encoding is in
// docs/internals/format/position.md, and the rationale in
// docs/internals/adr/0078-positions-that-move.md.
//
// The package does not depend on queries, workers or the Raft log: the caller saves the position.
// Each call of mutation.Is guards a deliberate bug for mutation testing, and returns false in
// ordinary builds.
//
// A Cursor runs one goroutine while it scans a long backlog, and a Follower always runs one. The
// lock order is Cursor.scanMu, then Cursor.mu.
package feed
