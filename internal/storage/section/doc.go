// Package section stores variable-length rows in slotted pages, like a heap file. A row's ID stays
// the same while the row moves within its page.
//
// Start at View.Get (view.go) for reading, Sections.Insert (sections.go) for writing, and format.go
// for the page layouts.
//
// A section is a run of consecutive pages: one header page, followed by data pages. The rows of one
// table are stored in a set of sections, which a State describes. The first section of a set has 8
// pages, and each further section is twice as large, up to 512 pages.
//
// A data page has an array of slots, each of which points to a cell: the bytes of one row within
// the page. The bytes of removed cells are dead until the page is compacted. A row ID consists of a
// data page number and a slot, so Get reads a single page. A row longer than half a page has its
// own overflow run, which Get reads in addition; its cell is a stub, which holds only the page
// number of that run.
//
// Rows are inserted into one data page, the active page, until it is full. An insert therefore
// modifies one page, and modifies a header only when another page becomes active. The header
// records the free space of each data page as one of five levels. A section with free space is
// linked into a free list with the other sections that have the same highest level. A page with
// enough space can thus be found without visiting full ones.
//
// The package only decides where rows are stored. It knows nothing about their contents, about
// transactions, or about free space in the file; it obtains pages through the Pages interface. It
// takes no locks and starts no goroutines.
package section
