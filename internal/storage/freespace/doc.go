// Package freespace tracks which pages of a data file are free, using a bitmap that is stored in
// pages of the same file.
//
// The file is divided into spans: ranges of pages, each described by one bitmap page. A cell is the
// bit of one page; it is set if the page is busy, that is, allocated. A word is 64 cells, and a run
// is a range of adjacent pages, or of their cells.
//
// Start at Space.Alloc and Space.Free (space.go). The searches for runs of clear bits are in
// finder.go (all runs, in ascending order), finder_back.go (all runs, in descending order) and
// fit.go (the best run near a preferred position). format.go and docs/internals/format/freespace.md
// describe the on-disk layout.
//
// Bitmap pages have fixed page numbers and are modified inside the write transaction like any other
// page. Allocating or freeing a page therefore never has to allocate or free a page for the bitmap
// itself. A new bitmap page comes into use only when the file grows into a new span.
//
// The package does no I/O, takes no locks and starts no goroutines. It knows nothing about the
// contents of the pages that it manages.
package freespace
