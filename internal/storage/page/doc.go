// Package page defines the byte layout of a page: page numbers, header fields, page kinds, and the
// checksum that covers them.
//
// Start at the table of offsets in format.go, then read Seal and Verify in checksum.go.
// docs/internals/format/page.md has the same table, and a test keeps the two in sync.
//
// A run is a range of consecutive pages. An overflow run holds one value that is too large for the
// page that refers to it. Only its first page has a header, and one checksum covers the whole run.
//
// A page is a plain []byte, either mapped read-only from a file or held in one of the writer's
// buffers. The accessors read and write individual header fields in place. They do not allocate,
// and check nothing but the length of the slice. The package has no I/O, locks or state, and knows
// nothing about trees, journals or free space.
package page
