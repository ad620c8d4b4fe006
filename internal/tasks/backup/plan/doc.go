// Package plan decides, from the catalog of a target, which files a restore needs and which files
// retention may delete.
//
// Start at Find (find.go). Points (points.go) lists the restore points that Find can find, and
// Retain (retain.go) keeps the files that they need. All three use the same view of the catalog
// (view.go), so they cannot disagree.
//
// A restore never gets an earlier point than the requested one unless it allows that explicitly:
// Find fails, and names the nearest restore points. Within a timeline, order is defined by
// transaction IDs. Times are only labels, since clocks can go back.
//
// The package is pure: it does no I/O and never reads the clock.
package plan
