// Package plan decides, from the catalog of a target (an archive.Catalog), which files a restore
// needs and which files retention may delete. A restore point is a state of a database that can be
// restored: the end of a backup, or a transaction that the shipped log reaches from a snapshot.
// Messages for users call the target a location.
//
// The other terms are those of package archive. In short: a snapshot is a backup of pages; a chain
// is a full backup and the incremental backups that build on it; a manifest lists the files of one
// backup; and the shipped log consists of the journal records that a task uploads continuously for
// one timeline, which is one unbroken history of a replica.
//
// Start at Find (find.go). Points (points.go) lists the restore points that Find can find, and
// Retain (retain.go) keeps the files that they need. All three use the same view of the catalog
// (view.go), so they cannot disagree.
//
// If the requested point cannot be restored, Find fails and names the nearest restore points. It
// falls back to an earlier point only if the request allows that explicitly. Within a timeline,
// order is defined by transaction IDs. Times are only labels, since clocks can go back.
//
// A restored database has a new ID, and may write to the target of the database that it replaces.
// Find chooses among the databases of such a lineage by time (source.go).
//
// The package is pure: it does no I/O and never reads the clock.
package plan
