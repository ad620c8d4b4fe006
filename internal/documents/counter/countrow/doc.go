// Package countrow defines the state of a counter and the row format of counter groups.
//
// Start at Parts (part.go), which holds each replica's contribution to a counter and merges two
// versions of it. A Group (group.go, format.go) is a contiguous range of one document's counters,
// stored in one row. docs/internals/format/counter.md describes the same format.
//
// The package only decodes the rows that it is given and does not access tables. Package salvage,
// which recovers documents from damaged files without opening their tables, can therefore read
// counters with the same code as package counter.
package countrow
