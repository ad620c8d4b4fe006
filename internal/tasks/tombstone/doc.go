// Package tombstone purges the tombstones of deleted documents once they are no longer needed.
//
// A delete leaves a tombstone. Indexes use it to remove the document's entries, and a save uses it
// to detect that a document that it has read was deleted. Package job runs a Cleaner every few
// minutes. Each pass removes only the tombstones that already existed at the previous pass and that
// all consumers of the change feed have seen. A reader of a snapshot taken in between therefore
// still finds all tombstones newer than its snapshot.
package tombstone
