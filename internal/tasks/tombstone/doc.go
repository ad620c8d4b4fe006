// Package tombstone purges the tombstones of deleted documents once they are no longer needed.
//
// A delete leaves a tombstone, from which indexes learn what to remove, and from which a save
// learns that a document it has read is gone. Package job runs a Cleaner every few minutes. Each
// pass removes only the tombstones that already existed at the previous pass and that all consumers
// of the change feed have seen. A reader of a snapshot taken in between therefore still finds all
// tombstones newer than its snapshot.
package tombstone
