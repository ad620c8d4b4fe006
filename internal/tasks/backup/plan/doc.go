// Package plan decides, from the catalog of a target, which files a restore needs and which files retention may delete.
//
// Start at Find (find.go). Points (points.go) lists what Find can find, and Retain (retain.go) keeps it findable. All three judge by the
// same view of the catalog (view.go), so they cannot disagree.
//
// A restore never gets an earlier point than it asked for without having said that it wants one: Find refuses, and names the nearest
// restore points. Transactions give the order within a timeline; times only label, since clocks can go back.
//
// The package is pure: no I/O and no clock.
package plan
