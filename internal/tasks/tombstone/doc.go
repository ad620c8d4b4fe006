// Package tombstone purges the tombstones of deleted documents once they are no longer needed.
//
// A delete leaves a tombstone. Indexes use it to remove the document's entries. When a client saves
// changes that depend on what it has read, the tombstone also reveals that such a document was
// deleted in the meantime.
//
// Package job runs a Cleaner every few minutes. Each pass removes only the tombstones that already
// existed at the previous pass and that all consumers of the change feed have seen. A reader whose
// snapshot was taken after the previous pass therefore still finds all tombstones newer than its
// snapshot.
//
// The first pass after a database is opened has no previous pass, and removes nothing. So that a
// process that keeps restarting still purges tombstones, the job then calls Cleaner.RemoveBacklog,
// which removes a large backlog of old tombstones by their time of deletion.
package tombstone
